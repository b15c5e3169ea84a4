// Keeps a shortened run long enough for the checks that are not being shrunk. Otherwise, the shrunk
// scenario would not pass once the bug is fixed.

import type { RunResult } from "../core/results/run_result.ts";
import type { Schedule } from "../core/schedule/schedule.ts";
import type { Trial } from "./trial.ts";

/** Several seeds, because shrinking would otherwise end at a length that only one seed passes. */
const CALM_SEEDS = Array.from({ length: 20 }, (_, i) => String(i + 1));

/** Judges the lengths of a system's runs by running them without faults. */
export class RunLengths {
  readonly #failure: Pick<Trial, "culprit" | "fullUntil">;
  readonly #run: (schedule: Schedule, seed: string) => Promise<RunResult>;
  readonly #verdicts = new Map<number, boolean>();

  constructor(
    failure: Pick<Trial, "culprit" | "fullUntil">,
    run: (schedule: Schedule, seed: string) => Promise<RunResult>,
  ) {
    this.#failure = failure;
    this.#run = run;
  }

  /**
   * Returns whether, without faults, `schedule` passes the other checks that the full length passes.
   *
   * @param ran is called with the number of completed runs
   */
  async isLongEnough(schedule: Schedule, ran: (runs: number) => void): Promise<boolean> {
    const { system, until } = schedule;
    if (system === undefined || until >= this.#failure.fullUntil) return true;
    if (!this.#verdicts.has(until)) this.#verdicts.set(until, await this.#judge(schedule, ran));
    return this.#verdicts.get(until)!;
  }

  async #judge(schedule: Schedule, ran: (runs: number) => void): Promise<boolean> {
    const { culprit, fullUntil } = this.#failure;
    const { randomFaults: _randomFaults, ...calm } = schedule;
    const listMisses = async (until: number, seed: string): Promise<string[]> => {
      const { checks } = await this.#run({ ...calm, faults: [], until }, seed);
      ran(1);
      return checks.filter(({ check, verdict }) => verdict !== "pass" && check !== culprit.check)
        .map(({ check }) => check);
    };
    for (const seed of CALM_SEEDS) {
      const misses = await listMisses(schedule.until, seed);
      if (misses.length === 0) continue;
      const missesAnyway = await listMisses(fullUntil, seed);
      if (misses.some((check) => !missesAnyway.includes(check))) return false;
    }
    return true;
  }
}
