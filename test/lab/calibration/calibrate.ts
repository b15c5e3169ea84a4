// The calibration checks that the members of a run experience the faults that its scenario states.
// It never reads the lab's records of its faults. See "Calibrate the faults" in docs/testing.md.

import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { calibrateBandwidth, calibrateProgram } from "./bandwidth.ts";
import { compare } from "./compare.ts";
import { Dice, drawEffect, drawFaults, type Subject } from "./draw.ts";
import { calibrateElection, TRIALS } from "./election.ts";
import { observe } from "./observe.ts";

/** `TROUPE_SEEDS`, such as `1-500`, replaces `range`. */
export function listSeeds(range: string): number[] {
  const [first, last = first] = (process.env.TROUPE_SEEDS ?? range).split("-").map(Number);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

/** @param scale the factor by which all durations are stretched */
export async function calibrate(subject: Subject, seed: number, scale = 1): Promise<void> {
  const dice = new Dice(seed);
  const faults = drawFaults(dice, () => drawEffect(dice, subject));
  const differences = compare(subject, faults, await observe(subject, faults, seed, scale));
  const entries = faults.map((fault) => `  - ${JSON.stringify(fault)}`);
  assert.ok(
    differences.length === 0,
    [...differences.slice(0, 5), "faults:", ...entries].join("\n"),
  );
}

/** Each seed generates a scenario for a system or a cluster. Some also run a smaller trial. */
export function testSimulatedSeeds(seeds: readonly number[]): void {
  const trials = Object.keys(TRIALS);
  for (const seed of seeds) {
    const it = (what: string, run: () => Promise<void>) =>
      test(`seed ${seed}: the lab delivers ${what} as stated`, run);
    const subject = seed % 2 === 0 ? "cluster" : "system";
    const trial = trials[seed % trials.length];
    it(`the faults of a ${subject}`, () => calibrate(subject, seed));
    if (seed % 4 === 1) it("bandwidth faults", () => calibrateBandwidth(seed));
    if (seed % 4 === 2) it(trial, () => calibrateElection(trial, seed));
    if (seed % 20 === 3) it("a program's fault", () => calibrateProgram(seed));
  }
}
