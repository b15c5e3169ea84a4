// Fires the faults of a simulated system just before the events and steps at which they are aimed.

import type { HostedFaults } from "../../actors/runtime/core/faults/system_faults.ts";
import { type Injection, MomentWatcher } from "../../simulation/nemesis/moment_watcher.ts";
import type { ReachedMoment, RunFaults } from "../../simulation/nemesis/profile.ts";
import type { ScheduledFault } from "../../simulation/nemesis/schedule.ts";
import type { Targets } from "../../simulation/nemesis/targets.ts";
import type { FiredFault } from "../core/results/run_result.ts";
import type { Experiment } from "../core/experiment.ts";
import { roundToGrid } from "../core/randomness.ts";
import type { FaultMoment, PlannedFault } from "../core/schedule/schedule.ts";
import type { SystemSubject } from "./system_subject.ts";

/** The random faults of a run. */
export interface DrawnFaults extends RunFaults {
  /** Fires `fault`, unless that is impossible or not allowed. */
  fire(
    fault: ScheduledFault,
    moment: FaultMoment | undefined,
    targets: Targets,
  ): FiredFault | undefined;
}

interface Waiting {
  readonly fault: PlannedFault;
  /** The time from which moments count. */
  readonly from: number;
  /** The number of matching moments that have yet to occur. */
  left: number;
}

/**
 * Fires scripted faults that have a `moment`, and random faults. Both take the same path, so that
 * the record of a random fault repeats it exactly.
 */
export class RunWatcher extends MomentWatcher {
  readonly #run: Experiment<SystemSubject>;
  readonly #end: number;
  readonly #drawn: DrawnFaults | undefined;
  /** The scripted faults that have not fired, by the label of their moment. */
  readonly #waiting = new Map<string, Set<Waiting>>();
  /** The time of the latest moment, and how often each label has occurred at that time. */
  #instant = -1;
  readonly #counts = new Map<string, number>();

  /** @param end the time from which no fault begins */
  constructor(
    run: Experiment<SystemSubject>,
    scripted: readonly PlannedFault[],
    end: number,
    drawn?: DrawnFaults,
  ) {
    const { system, simulated } = run.subject.host;
    super(simulated!.resources, system.faults as HostedFaults, drawn ?? { schedule: [] });
    this.#run = run;
    this.#end = end;
    this.#drawn = drawn;
    for (const fault of scripted) {
      const { moment, when } = fault;
      if (moment === undefined) continue;
      const waiting = this.#waiting.get(moment.before) ?? new Set();
      waiting.add({ fault, from: (when as { readonly at: number }).at, left: moment.nth });
      this.#waiting.set(moment.before, waiting);
    }
  }

  protected get isInjecting(): boolean {
    return this.#run.now() < this.#end;
  }

  protected select({ moment: { label, action }, due }: ReachedMoment): Injection[] {
    const now = roundToGrid(this.#run.now());
    if (now !== this.#instant) this.#counts.clear();
    this.#instant = now;
    const nth = (this.#counts.get(label) ?? 0) + 1;
    this.#counts.set(label, nth);
    // The record of a fault counts from the fault's own time.
    const moment = action === "tick" ? undefined : { before: label, nth };
    const injections: Injection[] = [];
    const waiting = this.#waiting.get(label);
    for (const each of waiting ?? []) {
      if (now < each.from || --each.left > 0) continue;
      waiting!.delete(each);
      const fault = { ...each.fault, moment: moment! };
      injections.push(() => this.#findCrashed(this.#run.faults.fire(fault, 1)));
    }
    for (const fault of due) {
      injections.push(() => this.#findCrashed(this.#drawn!.fire(fault, moment, this.targets)));
    }
    return injections;
  }

  #findCrashed(fired: FiredFault | undefined): ReturnType<Injection> {
    if (fired?.verb !== "crash" || fired.peers.length !== 1) return undefined;
    if (fired.for !== undefined || fired.with["hold"] || fired.with["stay"]) return undefined;
    return (this.#run.subject.host.system.faults as HostedFaults).findEntry(fired.peers[0]!).id;
  }
}
