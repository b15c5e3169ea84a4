/**
 * Parses, validates and writes scenario files, which define the faults to inject and the checks to
 * evaluate.
 *
 * @module
 */
export type * from "../core/schedule/schedule.ts";
export { parseScenario, type ReadOptions, type ReadScenario } from "./parse_scenario.ts";
export { readScenario } from "./read_scenario.ts";
export { type Problem, problemLines, ScenarioError } from "../core/schedule/problem.ts";
export { toSchedule } from "./to_schedule.ts";
export type { ScenarioFile } from "./scenario_file.ts";
export { toFile, type WriteOptions, writeYaml } from "./to_file.ts";
