// Shows on a terminal that a long search is still running.

import process from "node:process";

/** The real clock, captured at load time because a test may mock it later. */
const now = performance.now.bind(performance);

/** The real time before the first progress line, and between two lines. */
const PROGRESS_INTERVAL_MS = 5_000;

interface ProgressOutput {
  /** Returns the real time in milliseconds. */
  now(): number;
  isTerminal(): boolean;
  print(line: string): void;
}

const STDERR: ProgressOutput = {
  now,
  isTerminal: () => process.stderr.isTTY === true,
  print: (line) => console.error(line),
};

/**
 * Prints the progress of a search every few seconds if stderr is a terminal. Lines are appended
 * instead of redrawn, because the test and its runner write to the same terminal.
 */
export class SearchProgress {
  readonly #name: string;
  readonly #output: ProgressOutput;
  readonly #startedAt: number;
  #printedAt: number;

  /** @param name the function that runs the search, such as `everySeed` */
  constructor(name: string, output: ProgressOutput = STDERR) {
    this.#name = name;
    this.#output = output;
    this.#printedAt = output.now();
    this.#startedAt = this.#printedAt;
  }

  /** Prints the status that `describe` returns if a line is due. Call this method after each run. */
  update(describe: () => string): void {
    const time = this.#output.now();
    if (time - this.#printedAt < PROGRESS_INTERVAL_MS) return;
    this.#printedAt = time;
    if (!this.#output.isTerminal()) return;
    const seconds = Math.round((time - this.#startedAt) / 1_000);
    this.#output.print(`${this.#name}: ${describe()} (${seconds} s)`);
  }
}
