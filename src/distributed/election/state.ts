// The state of one peer in the election state machine.

import { type Config, firstConfig, type PeerId, quorumOf, type VoterSetChange } from "./config.ts";
import type { Settings } from "./options.ts";
import type { LaggingPeer } from "./pacing.ts";
import { FOREVER, NEVER } from "./timers.ts";
import type { Role } from "./trace.ts";

/** One peer's election state, as plain data. Times are in milliseconds on the peer's clock. */
export interface State {
  /**
   * The peer's election settings. They are constant, except that the code that runs the state
   * machine may temporarily disable the `successor` option.
   */
  readonly settings: Settings;
  /**
   * `new` before the `boot` event and `stopped` after the `stop` event. In both phases, all events
   * except `boot` are ignored.
   */
  readonly phase: "new" | "up" | "stopped";
  /** The peer's election role. */
  readonly role: Role;

  /**
   * The peer's current epoch (term). The disk write that stores it may still be in progress. A
   * non-voting peer (learner) keeps its epoch only in memory.
   */
  readonly epoch: number;
  /**
   * The candidate that the peer voted for in `epoch`. Only a higher epoch clears the vote (see rule
   * R5 in docs/internals/election.md).
   */
  readonly votedFor: PeerId | undefined;
  /** The voter set that the peer currently uses. */
  readonly config: Config;
  /**
   * The number of times that the peer has started, as stored on its disk. It is 0 if the vote
   * record was lost.
   */
  readonly incarnation: number;
  /**
   * Whether the vote record was lost. The peer's earlier votes are then unknown, so it must not
   * vote under this ID again (see row 2 in docs/internals/election.md).
   */
  readonly lost: boolean;

  /** The sequence number of the last write requested since the peer started. */
  readonly writes: number;
  /** The sequence number of the last disk write that is known to have completed durably. */
  readonly durable: number;
  /** The sequence number of the last write known to have failed. */
  readonly failed: number;
  /** The sequence number of the first disk write that stored the current `epoch`. */
  readonly epochWrite: number;
  /** The sequence number of the write that contains the peer's last vote. */
  readonly voteWrite: number;
  /** When the peer cast its last vote. */
  readonly votedAt: number;
  /**
   * The duration of the slowest vote in the current election, in milliseconds, or 0 if no vote was
   * slow. Two delays are measured: writing this peer's own vote to disk, and waiting for a late
   * vote from another peer. The peer extends its election rounds based on this value, and resets it
   * once a tracker is known.
   */
  readonly slowest: number;
  /** The sequence number of the disk write that stores the current voter set, `config`. */
  readonly configWrite: number;

  /** The tracker that the peer follows in `epoch`, or its own ID if it is the tracker. */
  readonly tracker: PeerId | undefined;
  /** The tracker's URI, or an empty string if there is no tracker. */
  readonly trackerUri: string;
  /**
   * The voters that have granted this peer a vote or pre-vote in the current round. A follower can
   * also have entries, because voters send pre-votes to the tracker's designated successor without
   * being asked.
   */
  readonly tally: readonly PeerId[];
  /** The number of failed election rounds since the peer last heard from a tracker. */
  readonly fails: number;
  /**
   * The number of times that the peer yielded to another candidate since it last heard from a
   * tracker.
   */
  readonly deferrals: number;

  /**
   * When the peer last heard from a tracker. It votes for no other peer until `timeoutMin` after
   * this time.
   */
  readonly lastHeard: number;
  /** When the current role's timeout expires, or when a tracker's next heartbeat is due. */
  readonly deadline: number;
  /**
   * The time for which the peer's timer is actually armed (set). It may be earlier than the
   * `deadline` field, but never later. A timer that fires early is simply set again, so a heartbeat
   * can postpone `deadline` without touching the timer.
   */
  readonly armed: number;
  /**
   * A serial number that increases each time the peer's timer is set. A `timer` event with an older
   * number is stale and is ignored.
   */
  readonly generation: number;
  /**
   * The lag of the peer's event loop, in milliseconds. A follower adds it to its election timeout.
   */
  readonly lag: number;
  /**
   * The number of other voters that this peer can reach. Until a `reach` event reports a number,
   * the value is {@linkcode FOREVER}, a huge number that stands for all voters.
   */
  readonly reach: number;
  /**
   * The sequence number of the heartbeat to which this peer still owes a reply, because the reply
   * is waiting for a disk write. It is 0 if no reply is waiting.
   */
  readonly unansweredSeq: number;

  /** The sequence number of the tracker's last heartbeat round, or 0 before the first round. */
  readonly seq: number;
  /** The send times of the most recent heartbeat rounds. The last entry belongs to `seq`. */
  readonly sent: readonly number[];
  /**
   * For each voter in `config.voters`, the send time of the newest heartbeat that it acknowledged.
   */
  readonly acks: readonly number[];
  /**
   * The start time of the tracker's lease, based on acknowledgements: the send time of the newest
   * heartbeat that a quorum has acknowledged. The tracker counts towards that quorum.
   */
  readonly ackBase: number;
  /**
   * The time until which the tracker stays the leader even without a lease, so that it can collect
   * heartbeat acknowledgements.
   */
  readonly graceUntil: number;
  /**
   * When the tracker won, woke from system sleep or changed the voter set. A voter's silence counts
   * from this time at the earliest.
   */
  readonly countedSince: number;
  /** When the tracker won, or when an acknowledgement last left it with a valid lease. */
  readonly servedAt: number;
  /** When the tracker last repeated a heartbeat, because its timer was late. */
  readonly repeatedAt: number;
  /**
   * The voters that are known to hold the current voter set on disk in this epoch. Only the tracker
   * maintains this list.
   */
  readonly holders: readonly PeerId[];
  /**
   * A pending change to the voter set. It waits until a quorum has stored the current set and
   * enough voters of the new set respond.
   */
  readonly change: VoterSetChange | undefined;
  /** When the pending change was requested. */
  readonly changeSince: number;
  /**
   * While a voter is being added: the send time of the newest heartbeat that this new voter has
   * acknowledged.
   */
  readonly newcomerAck: number;
  /** On the tracker, the voters that have stopped responding to heartbeats. */
  readonly missing: readonly PeerId[];
  /** The peers outside the voter set that receive heartbeats. */
  readonly learners: readonly PeerId[];
  /** The peers whose last reply reported lag. A follower knows only the slowest of them. */
  readonly lagging: readonly LaggingPeer[];
}

/** Returns the state of a peer before its `boot` event. */
export function initialState(settings: Settings): State {
  return {
    settings,
    phase: "new",
    role: "learner",
    epoch: 0,
    votedFor: undefined,
    config: firstConfig(settings.electorate),
    incarnation: 0,
    lost: false,
    writes: 0,
    durable: 0,
    failed: 0,
    epochWrite: 0,
    voteWrite: 0,
    votedAt: NEVER,
    slowest: 0,
    configWrite: 0,
    tracker: undefined,
    trackerUri: "",
    tally: [],
    fails: 0,
    deferrals: 0,
    lastHeard: NEVER,
    deadline: FOREVER,
    armed: FOREVER,
    generation: 0,
    lag: 0,
    reach: FOREVER,
    unansweredSeq: 0,
    seq: 0,
    sent: [],
    acks: [],
    ackBase: NEVER,
    graceUntil: NEVER,
    countedSince: NEVER,
    servedAt: NEVER,
    repeatedAt: NEVER,
    holders: [],
    change: undefined,
    changeSince: NEVER,
    newcomerAck: NEVER,
    missing: [],
    learners: [],
    lagging: [],
  };
}

/** The progress of a pre-candidate or candidate towards a quorum. */
export interface Candidacy {
  /** The epoch that the peer is trying to win. */
  readonly epoch: number;
  readonly votes: number;
  readonly needed: number;
}

/** Returns undefined unless the peer is a candidate or pre-candidate. */
export function candidacyOf(
  { role, epoch, tally, settings, config }: State,
): Candidacy | undefined {
  if (role !== "candidate" && role !== "precandidate") return undefined;
  return {
    epoch: role === "candidate" ? epoch : epoch + 1,
    votes: tally.length,
    needed: quorumOf(settings, config),
  };
}

export function isWriting(state: State): boolean {
  return state.writes > state.durable && state.writes > state.failed;
}
