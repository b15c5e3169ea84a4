/**
 * Elections of a tracker: epochs, votes, quorum and leases in one pure function. Imports nothing from outside.
 *
 * @module
 */
export { type Change, compareConfig, type Config, type ConfigId } from "./config.ts";
export { type DurableRecord, firstRecord } from "./durable.ts";
export {
  DRIFT,
  ElectionOptionError,
  type ElectionOptions,
  longestLease,
  longestRoundTrip,
  type Profile,
  PROFILES,
  type Protocol,
  PROTOCOLS,
  type Resolved,
  resolveOptions,
  type Settings,
  type Timers,
} from "./options.ts";
export type { Effect, Event } from "./events.ts";
export { type PeerId, precedes } from "./identity.ts";
export { awaitsDisk } from "./slow_votes.ts";
export { isServing, leaseUntil, sentAt } from "./lease.ts";
export { isAgreed, refuseChange } from "./membership.ts";
export * from "./names.ts";
export { majority, quorumOf } from "./quorum.ts";
export { decodeRecord, encodeRecord, RECORD_VERSION, type RecordRead } from "./record.ts";
export {
  encodeSlot,
  readSlots,
  SLOT_CAPACITY,
  SLOTS_SIZE,
  type SlotsRead,
  type SlotWrite,
  tornSlot,
} from "./slots.ts";
export { type Candidacy, candidacyOf, initialState, type State } from "./state.ts";
export { readMessage } from "./read_message.ts";
export { warmUp } from "./jit_warmup.ts";
export { seedLiteralStep } from "./seed_literal.ts";
export { countsForVoter } from "./standing.ts";
export { step } from "./step.ts";
export { stepOf } from "./step_of.ts";
export type { Step, StepFunction } from "./stepping.ts";
export { successorsOf } from "./succession.ts";
export { FOREVER, NEVER } from "./time.ts";
export type { Rnd } from "./timers.ts";
export { isCrowd, lagBonus } from "./timers.ts";
export type {
  AdoptReason,
  ChangeRefusal,
  ForgetReason,
  LearnerReason,
  Role,
  StepDownReason,
  TraceEvent,
} from "./trace.ts";
export type * from "./wire.ts";
