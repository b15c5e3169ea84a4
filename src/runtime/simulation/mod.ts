/**
 * The same actors under virtual time, in one thread. See docs/simulation.md.
 *
 * @module
 */
export { everySeed, NeverHappenedError, NoAnswersError, SeedFailedError } from "./every_seed.ts";
export type { SeedOptions, SeedTest } from "./every_seed.ts";
export type { Deed } from "./story/story.ts";
export type { Happened } from "./story/happened.ts";
export type { Seen } from "./orders.ts";
export { simulate } from "./simulate.ts";
export type { TestWorld } from "./simulate.ts";
export type { SeedRange } from "./seeds.ts";
export { createSimulatedSystem } from "./system.ts";
export type {
  DiskControls,
  SimulatedSystem,
  SimulationOptions,
  Where,
  WorldControls,
} from "./api.ts";
export {
  InvariantError,
  LivelockError,
  NotReachedError,
  StalledError,
  StrayError,
  TimeStandsError,
} from "./errors.ts";
export { constant, empirical, exponential, stragglers, uniform } from "./latency.ts";
export type { Latency } from "./latency.ts";
export type { LinkRules } from "./link_rules.ts";
export type { DiskRules } from "./disk_rules.ts";
export type { CrashOptions } from "./disk_model.ts";
export type { Place } from "./network.ts";
