import type { ActorRef, ActorSystem, SystemOptions } from "../../../../src/actor.ts";
import { createSystem } from "../../../../src/actor.ts";
import type { EventuallyOptions, NotYet } from "../../../support/eventually.ts";
import { eventually as inRealTime } from "../../../support/eventually.ts";
import type { SpinnerProtocol } from "./fixtures/spinner.ts";

/** The backend of the cases. Default: real threads. {@linkcode runOn} selects another backend. */
export interface CaseHost {
  createSystem(options: SystemOptions): Promise<ActorSystem>;
  /** Waits on the clock of `system` until `probe` returns a value. */
  eventually<T>(
    what: string,
    probe: () => T | Promise<T>,
    options: EventuallyOptions,
  ): Promise<Exclude<T, NotYet>>;
  /** Exits the thread of `ref`, like `process.exit`. */
  exitThread(system: ActorSystem, ref: ActorRef<{ exitThread(code: number): void }>): void;
  /** Blocks the thread of `ref` in its `spin` method. */
  spin(system: ActorSystem, ref: ActorRef<SpinnerProtocol>): void;
  /** Returns why a case that needs real threads must be skipped, or `false` if it can run. */
  skip(thing: Unsimulated): string | false;
}

/** The features that some backends lack. */
export type Unsimulated =
  | "a module that does not yield at import"
  | "refs in messages"
  | "calls to a dead actor"
  | "createPool()";

const threads: CaseHost = {
  createSystem,
  eventually: inRealTime,
  exitThread: (_system, ref) => ref.tell.exitThread(0),
  // Deno cannot terminate a loop that never yields, so this loop has a time limit.
  spin: (_system, ref) => ref.tell.spin(4_000),
  skip: () => false,
};

let host = threads;

/** Selects the backend for the cases that are imported after this call. */
export function runOn(other: CaseHost): void {
  host = other;
}

/** Returns the selected backend. */
export function caseHost(): CaseHost {
  return host;
}

export function eventually<T>(
  what: string,
  probe: () => T | Promise<T>,
  options: EventuallyOptions = {},
): Promise<Exclude<T, NotYet>> {
  return host.eventually(what, probe, options);
}
