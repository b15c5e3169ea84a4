// The calibration checks that the members of a run experience the faults that its scenario states.
// It never reads the lab's records of its faults. See "Calibrate the faults" in docs/internals/testing.md.

import { test } from "node:test";
import { calibrateBandwidth, calibrateProgram } from "./bandwidth.ts";
import { compare } from "./compare.ts";
import { Dice, drawEffect, type Fault, type Subject } from "./draw.ts";
import { calibrateElection, TRIALS } from "./election.ts";
import { observe } from "./observe.ts";
import { compareEveryFault } from "./rounds.ts";
import { calibratesBandwidth, subjectOf } from "./seeds.ts";

/**
 * Returns the faults that were compared.
 *
 * @param scale the factor by which all durations are stretched
 */
export function calibrate(subject: Subject, seed: number, scale = 1): Promise<Fault[]> {
  const dice = new Dice(seed);
  return compareEveryFault(dice, () => drawEffect(dice, subject), async (faults) => {
    const readings = await observe(subject, faults, seed, scale);
    return (stated) => compare(subject, stated, readings);
  });
}

/** Each seed generates scenarios for a system or a cluster. Some also calibrate `bandwidth`. */
export function testSimulatedSeeds(seeds: readonly number[]): void {
  for (const seed of seeds) {
    const subject = subjectOf(seed);
    testDelivery(seed, `the faults of a ${subject}`, () => calibrate(subject, seed));
    if (calibratesBandwidth(seed)) {
      testDelivery(seed, "bandwidth faults", () => calibrateBandwidth(seed));
    }
    if (seed % 20 === 3) testDelivery(seed, "a program's fault", () => calibrateProgram(seed));
  }
}

/** Runs every trial of the faults whose effects show in the election. */
export function testElectionTrials(seed: number): void {
  for (const trial of Object.keys(TRIALS)) {
    testDelivery(seed, trial, () => calibrateElection(trial, seed));
  }
}

function testDelivery(seed: number, what: string, run: () => Promise<unknown>): void {
  test(`seed ${seed}: the lab delivers ${what} as stated`, async () => void await run());
}
