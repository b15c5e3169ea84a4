// Runs functions inside simulated actors, and captures the warnings that they cause.

import process from "node:process";
import type { TestContext } from "node:test";
import { actor, type ActorContext } from "../../../src/actor.ts";
import { simulate, type TestWorld } from "../../../src/testing.ts";

/** Calls `work` in a new thread of `world`, which is named `name`. */
export async function inThread<T>(
  world: TestWorld,
  work: (ctx: ActorContext) => T,
  name?: string,
): Promise<Awaited<T>> {
  const definition = actor((ctx) => ({ work: () => work(ctx) }));
  const ref = await world.spawn(definition, undefined, name === undefined ? {} : { name });
  return await ref.with({ timeout: 3_600_000 }).ask.work() as Awaited<T>;
}

export async function inActor<T>(work: (ctx: ActorContext) => T): Promise<Awaited<T>> {
  await using world = await simulate({ seed: 1 });
  return await inThread(world, work);
}

/** Returns a function that returns the warnings since this call. */
export function captureWarnings(t: TestContext): () => string {
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  return () => mock.calls.map((call) => String(call.arguments[0])).join("\n");
}
