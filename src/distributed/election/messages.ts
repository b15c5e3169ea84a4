// Builds a peer's outgoing election messages from its state.

import type { DraftState } from "./draft.ts";
import { lagAllowance } from "./timers.ts";
import type {
  ConfigNews,
  DenyReason,
  Heartbeat,
  HeartbeatReply,
  Message,
  PreVote,
  PreVoteReply,
  Resign,
  Vote,
  VoteReply,
} from "./wire.ts";

// Adds the generation ID of the peer's voter set to `message`, if the set has one. The ID lets a
// receiver detect that the voter set was replaced by force.
//
// The other fields that all messages share are repeated in each builder below, because that is
// faster than spreading a shared object.

function withGeneration<M extends Message>({ config: { generation } }: DraftState, message: M): M {
  return generation === undefined ? message : { ...message, generation };
}

export function preVote(s: DraftState, epoch: number): PreVote {
  return withGeneration(s, {
    kind: "PREVOTE",
    epoch,
    uri: s.settings.uri,
    incarnation: s.incarnation,
    configEpoch: s.config.epoch,
    configVersion: s.config.version,
  });
}

export function preVoteReply(s: DraftState, epoch: number, granted: boolean): PreVoteReply {
  return withGeneration(s, {
    kind: "PREVOTE_R",
    epoch,
    uri: s.settings.uri,
    incarnation: s.incarnation,
    configEpoch: s.config.epoch,
    configVersion: s.config.version,
    granted,
    myEpoch: s.epoch,
  });
}

export function vote(s: DraftState): Vote {
  return withGeneration(s, {
    kind: "VOTE",
    epoch: s.epoch,
    uri: s.settings.uri,
    incarnation: s.incarnation,
    configEpoch: s.config.epoch,
    configVersion: s.config.version,
  });
}

/** The reply is a denial if `why` is given, and otherwise a grant. */
export function voteReply(s: DraftState, epoch: number, why?: DenyReason): VoteReply {
  return withGeneration(s, {
    kind: "VOTE_R",
    epoch,
    uri: s.settings.uri,
    incarnation: s.incarnation,
    configEpoch: s.config.epoch,
    configVersion: s.config.version,
    granted: why === undefined,
    myEpoch: s.epoch,
    why,
  });
}

export function heartbeat(s: DraftState): Heartbeat {
  return withGeneration(s, {
    kind: "HB",
    epoch: s.epoch,
    uri: s.settings.uri,
    incarnation: s.incarnation,
    configEpoch: s.config.epoch,
    configVersion: s.config.version,
    seq: s.seq,
  });
}

export function heartbeatReply(s: DraftState, epoch: number, seq: number): HeartbeatReply {
  const reply = withGeneration<HeartbeatReply>(s, {
    kind: "HB_R",
    epoch,
    uri: s.settings.uri,
    incarnation: s.incarnation,
    configEpoch: s.config.epoch,
    configVersion: s.config.version,
    seq,
    myEpoch: s.epoch,
  });
  return s.lag === 0 ? reply : { ...reply, lag: Math.floor(lagAllowance(s.settings, s.lag)) };
}

/** Returns a reply that only reports lag. No tracker counts it, because it names no own epoch. */
export function lagReport(s: DraftState): HeartbeatReply {
  return { ...heartbeatReply(s, s.epoch, 0), myEpoch: 0 };
}

export function resignation(s: DraftState, epoch: number): Resign {
  return withGeneration(s, {
    kind: "RESIGN",
    epoch,
    uri: s.settings.uri,
    incarnation: s.incarnation,
    configEpoch: s.config.epoch,
    configVersion: s.config.version,
  });
}

export function configMessage(s: DraftState): ConfigNews {
  return withGeneration(s, {
    kind: "CONFIG",
    epoch: s.epoch,
    uri: s.settings.uri,
    incarnation: s.incarnation,
    configEpoch: s.config.epoch,
    configVersion: s.config.version,
    voters: s.config.voters,
  });
}
