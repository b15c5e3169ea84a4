// The note about the errors with which the actors of a user's system crashed.

import { pluralize } from "../../actors/util/text.ts";
import type { RunResult } from "../results/run_result.ts";
import { inRuns } from "./run_notes.ts";

/** Adds up the errors of runs, without keeping their results. */
export class ErrorTally {
  #runs = 0;
  #runsWithErrors = 0;
  #errors = 0;
  #first: string | undefined;

  add({ seed, stats }: Pick<RunResult, "seed" | "stats">): void {
    this.#runs++;
    const errors = stats.system?.errors;
    if (errors === undefined) return;
    this.#runsWithErrors++;
    this.#errors += errors.count;
    this.#first ??= `with seed ${seed}: ${errors.example}`;
  }

  /** Returns one note, or none if no actor crashed with an error. */
  listNotes(): string[] {
    if (this.#first === undefined) return [];
    const where = inRuns(this.#runsWithErrors, this.#runs);
    return [
      `${where}, actors crashed with ${pluralize(this.#errors, "error")}, first ${this.#first}`,
    ];
  }
}
