/**
 * The election-only simulator: runs the election state machine in virtual time under random faults,
 * without actors.
 *
 * @module
 */
export { type ChaosOptions, type ChaosResult, runChaos } from "./chaos.ts";
export { Campaign, type CampaignReport, type SeedFailure } from "./chaos.ts";
export {
  CHAOS_MS,
  FAULT_KINDS,
  generateSwarm,
  type Swarm,
  type SwarmFault,
  type SwarmFaultKind,
} from "./swarm.ts";
export { ElectionWorld } from "./world.ts";
export type { ElectionWorldOptions } from "./world.ts";
