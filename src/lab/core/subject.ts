// The interface between the scenario runner and the system that it tests.

import type { Random, SystemEvent } from "../../actors/mod.ts";
import type { ClusterTime, FaultVerb, Undo } from "../../p2p/cluster/mod.ts";
import type { CheckResult, FiredFault, RunResult, RunStats } from "./results/run_result.ts";
import type { PlannedFault, Schedule } from "./schedule/schedule.ts";
import type { Experiment } from "./experiment.ts";
import type { ResolvedFault } from "./faults/resolve_fault.ts";
import type { NoteDraft } from "./notes/run_notes.ts";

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
  /** Returns the subject's own notes about an injected fault. */
  readonly findFaultNotes?: (fault: FiredFault, result: RunResult) => Iterable<NoteDraft>;
  /** Returns the notes about the whole run, which depend on its result. */
  readonly findNotes?: (result: RunResult) => readonly NoteDraft[];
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

/** Undoes an active fault. */
export interface EndFault {
  (): Promise<void>;
  /** Returns whether later restarts or crashes have ended the fault for all of its targets. */
  isSuperseded?(): boolean;
}

/** Returns whether none of the faults in `handles` is among the `active` faults. */
export function haveEnded(handles: readonly Undo[], active: readonly Pick<Undo, "id">[]): boolean {
  return !active.some(({ id }) => handles.some((handle) => handle.id === id));
}

/** Tracks the peers that crash faults are keeping down. */
export interface HeldDown {
  /** IDs of the peers that stay down permanently. */
  readonly dead: ReadonlySet<string>;
  /**
   * Records by which fault each crashed peer is kept down: maps the peer's ID to its latest crash
   * fault.
   */
  readonly by: Map<string, object>;
}
