/**
 * A rate limiter that counts each client's requests per second. The counts expire after a second,
 * so they do not need to survive a restart.
 */
import type { ActorDefinition } from "../../src/mod.ts";
import { actor } from "../../src/mod.ts";

export type Quota = {
  /** Counts a request from `client`, and returns whether the request is within the limit. */
  admit(client: string): boolean;
};

export const quota: ActorDefinition<number, Quota> = actor((ctx, perSecond: number): Quota => {
  const counts = new Map<string, number>();
  return {
    admit(client) {
      if (counts.size === 0) ctx.after(1_000, () => counts.clear());
      const count = (counts.get(client) ?? 0) + 1;
      counts.set(client, count);
      return count <= perSecond;
    },
  };
});
