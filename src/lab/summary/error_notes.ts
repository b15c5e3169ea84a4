// The notes about the crashes of a user's actors that did not fail a run.

import { pluralize } from "../../actors/util/text.ts";
import type { ActorErrorStats, RunResult } from "../core/results/run_result.ts";
import { NO_ERRORS } from "../core/checks/built_in_checks.ts";
import { inRuns } from "../core/notes/run_notes.ts";

/** The crashes of one kind in all runs. */
interface Total {
  runs: number;
  count: number;
  readonly first: string;
}

/** Adds up the errors of runs, without keeping their results. */
export class ErrorTally {
  #runs = 0;
  /** By the noun for the kind of error. */
  readonly #totals = new Map<string, Total>();

  add({ seed, stats: { system }, checks }: Pick<RunResult, "seed" | "stats" | "checks">): void {
    this.#runs++;
    const isReported = checks.some(({ check, verdict }) =>
      check === NO_ERRORS && verdict === "fail"
    );
    if (system?.errors && !isReported) this.#add("error", system.errors, seed);
    if (system?.failedCalls) this.#add("failed call", system.failedCalls, seed);
  }

  #add(noun: string, { count, example }: ActorErrorStats, seed: string): void {
    const total = this.#totals.get(noun) ??
      { runs: 0, count: 0, first: `with seed ${seed}: ${example}` };
    total.runs++;
    total.count += count;
    this.#totals.set(noun, total);
  }

  /** Returns a note for the allowed errors, and one for the calls that failed after a fault. */
  listNotes(): string[] {
    return [...this.#totals].map(([noun, { runs, count, first }]) =>
      `${inRuns(runs, this.#runs)}, actors crashed with ${pluralize(count, noun)}, first ${first}`
    );
  }
}
