// The callbacks through which other code observes a simulation's event loop.

import type { ActorCell } from "../../actors/cell/actor_cell.ts";
import type { ThreadLoop, WorldEvent } from "../thread_loop.ts";

/** Observes events to inject faults, and extends the test's timeouts to allow for them. */
export interface WorldMonitor {
  /** Milliseconds to add to the default timeout of the test's asks. */
  readonly askGraceMs?: number;
  /** Milliseconds to add to the time limit of a wait for a condition. */
  readonly conditionGraceMs?: number;
  /** Called when `event` is due, before its thread handles it. */
  beforeEvent?(event: WorldEvent): void;
  /** Called before an actor takes messages from its mailbox. */
  beforeRun?(cell: ActorCell, thread: ThreadLoop): void;
  /** Called when an actor starts a method, `init` or a `callback`. */
  workStarted?(cell: ActorCell, thread: ThreadLoop, method: string): void;
  timerSet(thread: ThreadLoop, ms: number): void;
  /** Called when work that the test has awaited for `waitedMs` fails. */
  waitFailed?(error: unknown, waitedMs: number): void;
}

export interface WorldOptions {
  /** Called for every event, before it is handled. */
  onEvent?(at: number, event: WorldEvent): void;
  /** Called with a line for the trace about the current event. `at` is the virtual time. */
  onNote?(at: number, text: string): void;
  describeWaits(): readonly string[];
  /** User code may use `process.nextTick` or leave rejections unhandled. */
  readonly runsUserActors?: boolean;
}
