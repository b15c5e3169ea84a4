/** A key that delivers webhooks, and records each failed attempt. */
import { actor, type ActorDefinition } from "../../src/mod.ts";

export type Post = (event: string, signal: AbortSignal) => Promise<void>;

export interface Webhook {
  deliver(event: string): void;
  /** Yields "delivered" or "failed" for each event. */
  watch(): AsyncIterable<string>;
  /** Returns the reason of each failed attempt, by event and attempt. */
  failures(): Promise<[string, string][]>;
}

export const createWebhook = (post: Post): ActorDefinition<string, Webhook> =>
  actor((ctx) => {
    const failures = ctx.entries<string, string>("failures");
    const outcomes = ctx.channel<string>();
    const delivery = ctx.job("delivery", {
      async run(event: string, { attempt, signal }) {
        const limit = AbortSignal.timeout(10_000); // shorter than the job's timeout
        try {
          await post(event, AbortSignal.any([signal, limit]));
        } catch (error) {
          const reason = limit.aborted ? "no reply" : String(error);
          if (!signal.aborted) {
            await ctx.transaction(() => failures.set(`${event}/${attempt}`, reason));
          }
          throw error;
        }
      },
      done: () => outcomes.publish("delivered"),
      failed: () => outcomes.publish("failed"),
      maxAttempts: 2,
      timeout: 30_000,
    });
    return {
      deliver: (event: string) => delivery.start(event),
      watch: () => outcomes.subscribe(),
      failures: () => failures.list(),
    };
  });
