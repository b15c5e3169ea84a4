// Decides whether a series of fuzz runs has tested anything.

import type { CheckResult, RunResult } from "../core/results/run_result.ts";

/** Counts the fuzz runs that injected a fault or had an inconclusive check, and their operations. */
export class FuzzTally {
  runs = 0;
  runsWithFaults = 0;
  inconclusive = 0;
  preventedCrashes = 0;
  #hasCrashed = false;
  firstInconclusive: { readonly seed: string; readonly check: CheckResult } | undefined;
  readonly operations: { total: number; succeeded: number } = { total: 0, succeeded: 0 };

  add({ seed, verdict, fired, checks, stats }: RunResult): void {
    this.runs++;
    if (fired.some(({ failed }) => failed === undefined)) this.runsWithFaults++;
    this.#hasCrashed ||= fired.some(({ verb, failed }) => verb === "crash" && failed === undefined);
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
    return this.preventedCrashes > 0 && !this.#hasCrashed;
  }

  /** Whether some fault was injected, some crash was allowed, and most runs were conclusive. */
  get isSufficient(): boolean {
    return this.runsWithFaults > 0 && !this.preventedAllCrashes &&
      2 * this.inconclusive < this.runs;
  }
}
