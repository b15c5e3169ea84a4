// The seeds that CI calibrates. coverage.test.ts checks that they leave out no kind of fault.

import type { Subject } from "./draw.ts";

/** Seed 324 is one of few that fail if `until` ends the faults one after another. */
export const QUICK_SEEDS = [324];

export const SLOW_SEEDS = [1, 2, 10, 23, 32, 36, 45, 76, 117, 174, 196];

/** No fault of these seeds hides another, so each of them needs only one run in real time. */
export const THREAD_SEEDS = [2, 11, 53];

/** Returns what a seed simulates. */
export function subjectOf(seed: number): Subject {
  return seed % 2 === 0 ? "cluster" : "system";
}

export function calibratesBandwidth(seed: number): boolean {
  return seed % 4 === 1;
}
