import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { SearchProgress } from "../../../src/simulation/search/progress.ts";

/** Returns the lines that a search prints if it finishes one run per second for `runs` seconds. */
function printedLines(runs: number, isTerminal: boolean): string[] {
  const lines: string[] = [];
  let run = 0;
  const progress = new SearchProgress("everySeed", {
    now: () => 700 + run * 1_000,
    isTerminal: () => isTerminal,
    print: (line) => void lines.push(line),
  });
  while (run++ < runs) progress.update(() => `run ${run}`);
  return lines;
}

describe("the progress of a search", () => {
  it("is printed every five seconds on a terminal", () => {
    assert.deepEqual(printedLines(12, true), [
      "everySeed: run 5 (5 s)",
      "everySeed: run 10 (10 s)",
    ]);
  });

  it("is not printed for a short search, or to a pipe", () => {
    assert.deepEqual(printedLines(4, true), []);
    assert.deepEqual(printedLines(12, false), []);
  });
});
