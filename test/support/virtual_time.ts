import { actor, type ActorContext } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";

/** Runs `work` as a method of an actor in a new simulation, for at most a virtual day. */
export async function runInVirtualTime(work: (ctx: ActorContext) => Promise<void>): Promise<void> {
  await using world = await simulate({ seed: 1 });
  const start = actor((ctx) => ({ run: () => work(ctx) }), { interleaving: ["run"] });
  const ref = await world.spawn(start, undefined, { placement: "local" });
  await ref.with({ timeout: 24 * 3_600_000 }).ask.run();
}
