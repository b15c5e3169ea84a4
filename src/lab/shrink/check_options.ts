// Validates the options of `shrink()`.

import { InvalidOptionError } from "../../actors/mod.ts";
import { checkKeys, checkNumber, checkSignal, COUNT, DURATION } from "../../actors/validate.ts";
import { checkSchedule, checkSeed } from "../run/run_schedule.ts";
import type { ShrinkOptions } from "./shrink.ts";

const OPTIONS: readonly (keyof ShrinkOptions)[] = [
  "schedule",
  "fired",
  "seed",
  "culprit",
  "budget",
  "jobs",
  "signal",
  "onProgress",
];

/** @throws InvalidOptionError if an option is missing, unknown or invalid */
export function checkShrinkOptions(options: ShrinkOptions): void {
  checkKeys(options, OPTIONS);
  const { schedule, fired = [], seed, culprit, budget = {}, jobs = 1, signal } = options;
  checkSchedule(schedule);
  checkSeed(seed, "seed");
  if (typeof culprit?.check !== "string" || typeof culprit.id !== "string") {
    throw new InvalidOptionError("culprit", culprit, "the result of culpritOf() for a failed run");
  }
  if (!Array.isArray(fired)) {
    throw new InvalidOptionError("fired", fired, 'the property "fired" of the failed run');
  }
  checkKeys(budget, ["runs", "ms"], "budget");
  const { runs = 0, ms = 0 } = budget;
  checkNumber(runs, "budget.runs", { whole: true, from: 0, orInfinity: true });
  checkNumber(ms, "budget.ms", DURATION);
  checkNumber(jobs, "jobs", COUNT);
  checkSignal(signal);
}
