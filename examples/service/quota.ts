/** Counts what each client asks for in a second. Its state is worth nothing a second later, so a restart loses nothing. */
import type { ActorDefinition } from "../../src/actor.ts";
import { actor } from "../../src/actor.ts";

export type Quota = {
  /** Counts a request of `client`, and gives whether it is within the limit. */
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
