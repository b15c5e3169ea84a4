/**
 * Deterministic simulation of actors in one thread, with virtual time. See docs/reference/simulation.md.
 *
 * @module
 */
export { everySeed, SeedFailedError } from "./search/every_seed.ts";
export type { SeedOptions } from "./search/every_seed.ts";
export { InconclusiveError, NeverHappenedError, NoAnswersError } from "./search/errors.ts";
export type { RandomFaultKind, RandomFaults, ScheduledFault } from "./nemesis/schedule.ts";
export type { SeedTest } from "./search/trial.ts";
export type { Happened, TraceEntry } from "./trace/trace_recorder.ts";
export type { SeedRange, Seen } from "./search/seeds.ts";
export { simulate } from "./simulate.ts";
export type { TestWorld } from "./simulate.ts";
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
export { constant, empirical, exponential, stragglers, uniform } from "./network/latency.ts";
export type { Latency } from "./network/latency.ts";
export type { LinkRules } from "./network/link.ts";
export type { DiskRules } from "./disk/disk_rules.ts";
export type { CrashOptions, DiskFormat } from "./disk/disk_model.ts";
export type { GeneratedContent } from "./disk/file_contents.ts";
export type { ThreadName } from "./network/network.ts";
