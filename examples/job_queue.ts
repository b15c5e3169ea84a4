/**
 * A rate-limited job queue that retries failed jobs with exponential backoff. A worker pool runs
 * the jobs, and one job crashes its thread. Everything is in memory. For jobs and limits that
 * survive a restart, use `jobQueue()`.
 */
import type { ActorDefinition, ActorError } from "../src/mod.ts";
import { actor, createPool, createSystem, fromModule, moduleUrl, refuse } from "../src/mod.ts";
import type carrier from "./job_queue/carrier.ts";

const carriers = fromModule<typeof carrier>(moduleUrl("./job_queue/carrier.ts", import.meta.url));

type Limits = { readonly perSecond: number; readonly tries: number };
type Post = { send(letter: string): Promise<string> };

const post: ActorDefinition<Limits, Post> = actor(
  async (ctx, { perSecond, tries }: Limits): Promise<Post> => {
    const pool = await createPool(ctx, carriers, undefined, { size: 2 });
    let nextStart = 0;
    /** Waits until the rate limit allows another job to start. */
    const throttle = async (): Promise<void> => {
      const now = ctx.clock.now();
      const at = Math.max(now, nextStart);
      nextStart = at + 1_000 / perSecond;
      await ctx.sleep(at - now);
    };
    return {
      async send(letter) {
        for (let attempt = 1;; attempt++) {
          await throttle();
          try {
            return await pool.ask.carry(letter, attempt);
          } catch (error) {
            const why = (error as ActorError).code;
            if (attempt === tries) refuse(`${letter} failed after ${tries} attempts: ${why}`);
            await ctx.sleep(10 * 2 ** attempt);
          }
        }
      },
    };
  },
  { interleaving: ["send"] },
);

await using system = await createSystem({ onCrash: false });
const { ask } = (await system.spawn(post, { perSecond: 50, tries: 3 })).with({ timeout: 30_000 });
const startedAt = performance.now();
const letters = ["a bill", "a card", "a parcel", "a bomb", "a poem", "a summons", "a catalogue"];
const outcomes = await Promise.allSettled(letters.map((letter) => ask.send(letter)));
for (const outcome of outcomes) {
  console.log(outcome.status === "fulfilled" ? outcome.value : outcome.reason.message);
}
const attempts = 12;
const minimumMs = (attempts - 1) * 1_000 / 50;
console.log(
  performance.now() - startedAt >= minimumMs ? "Rate limit respected" : "Rate limit exceeded",
);
