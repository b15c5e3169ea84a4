// Gives a test the same interface to a system on real threads and to a simulated system.

import { setTimeout as sleep } from "node:timers/promises";
import { type ActorSystem, createSystem, type SystemOptions } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";

export interface Runtime extends AsyncDisposable {
  readonly system: ActorSystem;
  /** Waits for `ms` real or virtual milliseconds. */
  sleep(ms: number): Promise<void>;
}

type Options = Pick<SystemOptions, "threads" | "faults">;

export async function startThreads(options: Options): Promise<Runtime> {
  const system = await createSystem({ ...options, onCrash: false, reserve: false });
  return { system, sleep, [Symbol.asyncDispose]: () => system.shutdown() };
}

export async function startSimulation(options: Options, seed = 1): Promise<Runtime> {
  const world = await simulate({ ...options, seed });
  return { system: world.system, sleep: world.advance, [Symbol.asyncDispose]: world.close };
}

/** Returns a ref whose asks outlast any delay on a busy machine. */
export function patient<Ref extends { with(options: object): Ref }>(ref: Ref): Ref {
  return ref.with({ timeout: 120_000 });
}

/** Returns what a caller would use to handle `error`. */
export function describeFailure({ code, delivered, message }): string {
  return delivered === undefined ? code ?? message : `${code}, delivered: ${delivered}`;
}
