/**
 * Elects a tracker (leader) with epochs, votes, quorums and leases. The protocol is a pure state
 * machine, and this folder imports nothing from outside.
 *
 * @module
 */
export {
  compareConfig,
  compareGenerations,
  type Config,
  majority,
  newestConfig,
  type PeerId,
  precedes,
  quorumOf,
  type VoterSetChange,
} from "./config.ts";
export {
  decodeRecord,
  type DurableRecord,
  encodeRecord,
  firstRecord,
  type RecordRead,
} from "./record.ts";
export {
  checkOptionRows,
  CLUSTER_PROFILES,
  DEFAULT_CLOCK_DRIFT,
  ELECTION_OPTIONS,
  type ElectionChoices,
  ElectionOptionError,
  type ElectionOptions,
  isUnsafeVoting,
  longestLease,
  longestRoundTrip,
  type OptionRow,
  type Profile,
  PROFILES,
  type Protocol,
  PROTOCOLS,
  resolveOptions,
  type Settings,
  type Timers,
  timersOf,
} from "./options.ts";
export type { Effect, Event } from "./events.ts";
export { awaitsDisk } from "./rules/slow_votes.ts";
export { isServing, lastRoundAt, leaseUntil, sentAt } from "./lease.ts";
export { isConfigAgreed } from "./rules/membership.ts";
export { isHeartbeatOverdue } from "./rules/backlog.ts";
export { stepDownAt } from "./rules/step_down.ts";
export * from "./names.ts";
export {
  createTornWrite,
  encodeSlot,
  MAX_SLOT_RECORD_BYTES,
  readSlots,
  SLOT_FILE_BYTES,
} from "./slots.ts";
export { type Candidacy, candidacyOf, initialState, type State } from "./state.ts";
export { readMessage } from "./wire.ts";
export { countsForVoter, step, stepOf } from "./step.ts";
export type { Step, StepFunction } from "./draft.ts";
export { successorsOf } from "./rules/succession.ts";
export { FOREVER, lagAllowance, NEVER, stallAllowance } from "./timers.ts";
export type { ChangeRefusal, ElectionSteps, Role, TraceEvent } from "./trace.ts";
export type * from "./wire.ts";
