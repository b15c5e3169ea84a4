// The interface between the scenario runner and the system that it tests.

import type { Random, SystemEvent } from "../../actors/mod.ts";
import type { ClusterTime, FaultVerb } from "../../p2p/cluster/mod.ts";
import type { CheckResult, RunStats } from "../results/run_result.ts";
import type { PlannedFault, Schedule } from "../scenario/schedule.ts";
import type { EndFault, HeldDown } from "./faults/inject.ts";
import type { Experiment } from "./experiment.ts";
import type { ResolvedFault } from "./faults/resolve_fault.ts";

/** Chooses the targets of planned faults and injects the faults. */
export interface FaultInjector {
  /**
   * Chooses the targets, duration and other open parts of a fault that is due.
   *
   * @param event the event that triggered the fault, if any
   * @throws FaultError if no target matches
   */
  resolve(fault: PlannedFault, event: SystemEvent | undefined, random: Random): ResolvedFault;
  /** Injects a fault. Resolves with a function that ends the fault, if the fault is ongoing. */
  inject(fault: ResolvedFault, held: HeldDown): Promise<EndFault | undefined>;
}

/** The checks and statistics of a finished run. */
export interface Findings {
  readonly checks: readonly CheckResult[];
  readonly stats: RunStats;
  /** A sentence for each fault that was injected, but could not act. */
  readonly idleFaults?: readonly string[];
  /** Whether a violated invariant ended the run, so that its later faults could not fire. */
  readonly isCutShort?: boolean;
  /** The milliseconds for which the main thread of a live cluster could not run. */
  readonly stalledMs?: number;
}

/** A running system under test: the built-in cluster, or a user's supervision tree. */
export interface Subject extends FaultInjector, AsyncDisposable {
  /** The system's clock, which is real on threads and virtual in simulation. */
  readonly time: Omit<ClusterTime, "sleep">;
  /** Resolves if the system shuts down by itself or violates an invariant, which ends the run early. */
  readonly halted?: Promise<void>;
  /** Returns the reason why `verb` is not supported, or `undefined` if it is. */
  refusal(verb: FaultVerb): string | undefined;
  /** Called once, at time 0 of the run. */
  attach(run: Experiment): void;
  /** Starts the workload. The runner disposes of the result at `schedule.until`. */
  startWork(schedule: Schedule): Disposable;
  /** Undoes the faults with {@linkcode Experiment.heal}, awaits recovery and evaluates the checks. */
  finish(schedule: Schedule): Promise<Findings>;
}
