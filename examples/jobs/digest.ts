/** A key that sends a digest at 09:00 in its user's time zone. */
import { actor, type ActorDefinition } from "../../src/mod.ts";

export type SendDigest = (user: string, idempotencyKey: string) => Promise<void>;

export interface Digest {
  subscribe(timeZone: string): void;
}

const STEP_MS = 15 * 60_000; // the offset of every time zone is a multiple of this

function findNextMorning(after: number, timeZone: string): number {
  const clock = new Intl.DateTimeFormat("en-GB", { timeZone, timeStyle: "short" });
  let time = after - after % STEP_MS + STEP_MS;
  while (clock.format(time) !== "09:00") time += STEP_MS;
  return time;
}

export const createDigest = (send: SendDigest): ActorDefinition<string, Digest> =>
  actor(async (ctx, user: string) => {
    const timeZone = await ctx.state("UTC");
    const daily = ctx.job("daily", {
      run: (_due: number, { idempotencyKey }) => send(user, idempotencyKey),
      done: () => schedule(),
      failed: () => schedule(),
    });
    function schedule(): void {
      const now = ctx.clock.wall();
      const due = findNextMorning(now, timeZone.value);
      daily.start(due, { id: "next", delay: due - now });
    }
    return {
      subscribe(zone: string) {
        timeZone.value = zone;
        schedule();
      },
    };
  });
