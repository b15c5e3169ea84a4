// The operations with which real and simulated threads carry out faults.

import type { NodeId } from "../../../mod.ts";
import type { LinkRule } from "./fault_rules.ts";
import type { CrashFaultOptions } from "./api.ts";
import type { ParametersOf, Sum, ThreadVerb } from "./parameters.ts";

/** What a crash does to data that was not synced to disk. */
export type Unsynced = NonNullable<CrashFaultOptions["unsynced"]>;

/** Applies ongoing faults to named threads. */
export interface FaultEffects {
  /** Returns the reason why the runtime does not support `verb`, or `undefined` if it does. */
  refusal(verb: string): string | undefined;
  /** Sets the faults from one named thread to another. They do not have to be running. */
  link(from: string, to: string, rule: LinkRule): void;
  /**
   * One function for each kind of fault (`pause`, `slow` and so on), which applies that fault to a
   * thread. Faults can overlap, so each function receives the combined effect of all active faults
   * of its kind (`sum`), or `undefined` if none is active. When a new fault begins, the function
   * also receives that fault's own parameters (`begun`).
   */
  readonly set: {
    readonly [V in ThreadVerb]: (
      thread: string,
      sum: Sum<V> | undefined,
      begun?: ParametersOf<V>,
    ) => void;
  };
  /** Clears the faults of an exited thread, so that its successor does not inherit them. */
  gone(thread: string): void;
}

/** The part of `system.faults` that differs between threads and simulation. */
export interface SystemFaultBackend {
  readonly effects: FaultEffects;
  /** Whether each actor has its own disk. Otherwise, the actors of a thread share one disk. */
  readonly diskPerActor: boolean;
  /** Returns a name for a running thread that stays the same across restarts, if it has one. */
  threadName(node: NodeId): string | undefined;
  /** Crashes a thread. Default: `system.terminate`. */
  crashThread?(node: NodeId, unsynced: Unsynced): void;
  /** Lets virtual time advance until `work` settles. */
  wait?<T>(what: string, work: Promise<T>): Promise<T>;
}
