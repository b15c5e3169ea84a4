// Remembers the `runs` key of a scenario file for the functions that receive only its schedule.

import type { ReadScenario } from "./parse_scenario.ts";
import type { Schedule } from "../core/schedule/schedule.ts";

/** A schedule is stored and compared without the seeds, which do not change what it describes. */
const settings = new WeakMap<Schedule, ReadScenario["runs"]>();

/** Makes the `runs` of `scenario` the defaults for its schedules, and returns `scenario`. */
export function rememberRuns(scenario: ReadScenario): ReadScenario {
  const { schedule, without, runs } = scenario;
  settings.set(schedule, runs);
  if (without !== undefined) settings.set(without.schedule, runs);
  return scenario;
}

/** Returns the `runs` of the file from which `schedule` was read. A copy of a schedule has none. */
export function findSavedRuns(schedule: Schedule): ReadScenario["runs"] {
  return settings.get(schedule) ?? {};
}
