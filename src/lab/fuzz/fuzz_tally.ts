// Decides whether a series of fuzz runs has tested anything.

import { SYSTEM_KINDS } from "../../actors/runtime/core/events/system_kinds.ts";
import { isCrash } from "../core/schedule/schedule.ts";
import { findFuzzKind } from "../system/fuzz_kinds.ts";
import type { CheckResult, RunResult } from "../core/results/run_result.ts";

/** Adds 1 to the count of each distinct kind. */
export function countOnce(counts: Map<string, number>, kinds: Iterable<string>): void {
  for (const kind of new Set(kinds)) counts.set(kind, (counts.get(kind) ?? 0) + 1);
}

/** Counts what the fuzz runs have reached: faults, events, operations and inconclusive checks. */
export class FuzzTally {
  runs = 0;
  runsWithFaults = 0;
  inconclusive = 0;
  preventedCrashes = 0;
  firstInconclusive: { readonly seed: string; readonly check: CheckResult } | undefined;
  readonly operations: { total: number; succeeded: number } = { total: 0, succeeded: 0 };
  /** The number of runs with each kind of fault, as `--faults` names it. */
  readonly seedsByFault: Map<string, number> = new Map();
  /** The number of runs with each of the system's own events, and with each required event. */
  readonly seedsByEvent: Map<string, number>;

  /** @param required the kinds of event that some run must have */
  constructor(required: readonly string[] = []) {
    this.seedsByEvent = new Map(required.map((kind) => [kind, 0]));
  }

  add({ seed, verdict, fired, checks, stats }: RunResult): void {
    this.runs++;
    const injected = fired.filter(({ failed }) => failed === undefined);
    if (injected.length > 0) this.runsWithFaults++;
    countOnce(this.seedsByFault, injected.flatMap((fault) => findFuzzKind(fault) ?? []));
    const isListed = (kind: string) => this.seedsByEvent.has(kind) || !SYSTEM_KINDS.includes(kind);
    countOnce(this.seedsByEvent, stats.system?.events?.filter(isListed) ?? []);
    this.preventedCrashes += stats.system?.preventedCrashes ?? 0;
    this.operations.total += stats.system?.operations ?? 0;
    this.operations.succeeded += stats.system?.answered ?? 0;
    if (verdict === "fail") return;
    // `faults-fired` only means that one of the random faults could not be injected.
    const check = checks.find((one) =>
      one.verdict === "inconclusive" && one.check !== "faults-fired"
    );
    if (check === undefined) return;
    this.inconclusive++;
    this.firstInconclusive ??= { seed, check };
  }

  /** Whether the module's `mayCrash` prevented every crash that was tried. */
  get preventedAllCrashes(): boolean {
    return this.preventedCrashes > 0 && !this.seedsByFault.keys().some(isCrash);
  }

  /** The required kinds of event that no run had. */
  get missingEvents(): string[] {
    return [...this.seedsByEvent].flatMap(([kind, seeds]) => seeds === 0 ? kind : []);
  }

  /**
   * Whether some fault was injected, some crash was allowed, each required event occurred, and most
   * runs were conclusive.
   */
  get isSufficient(): boolean {
    return this.runsWithFaults > 0 && !this.preventedAllCrashes &&
      this.missingEvents.length === 0 && 2 * this.inconclusive < this.runs;
  }
}
