// Read-only summaries of the election state, for status output and for the rest of the peer.

import type { Candidacy, Config, Role, State } from "../election/mod.ts";
import { candidacyOf, quorumOf } from "../election/mod.ts";
import { peerOf } from "./voter_id.ts";

/** A peer's voting state, including the voter set that it knows. */
export interface VoterReport {
  /** The ID under which the peer votes. */
  readonly voter: string;
  /** Whether the peer has lost its vote record. */
  readonly lost: boolean;
  /** The peer's current epoch (election term). */
  readonly epoch: number;
  /** The voter set that the peer currently uses. */
  readonly config: Config;
}

/**
 * A problem with the disk that stores a peer's vote record. Either `error` or `ms` is set, but not
 * both.
 */
export interface VoteDisk {
  /** The error of the last failed write, such as `ENOSPC`. */
  readonly error?: string;
  /**
   * How long the last vote took to write, or has taken so far, in milliseconds. Set only if that
   * duration exceeds the minimum election timeout.
   */
  readonly ms?: number;
}

/** The leader that a voter follows, which may be the voter itself, and that leader's epoch. */
export interface Following {
  readonly tracker: string;
  readonly epoch: number;
}

/**
 * A summary of one peer's election state. `tracker` (the leader) is a peer ID, such as `peer-3`.
 * `voter` and `voters` are voter IDs, which are peer IDs with an optional suffix, such as
 * `peer-3#mh2k1x4a`.
 */
export interface ElectionView {
  readonly role: Role;
  readonly epoch: number;
  readonly tracker: string | undefined;
  readonly voter: string;
  readonly voters: readonly string[];
  /** The number of votes needed to elect a tracker. */
  readonly quorum: number;
  /** On the tracker, the voters that have stopped replying to heartbeats. */
  readonly missing: readonly string[];
  readonly lost: boolean;
  readonly votes: readonly RememberedVote[];
  readonly candidacy: Candidacy | undefined;
}

export function toElectionView(state: State, votes: readonly RememberedVote[]): ElectionView {
  const { role, epoch, tracker, config, settings, missing, lost } = state;
  return {
    role,
    epoch,
    tracker: tracker === undefined ? undefined : peerOf(tracker),
    voter: settings.peerId,
    voters: config.voters,
    quorum: quorumOf(settings, config),
    missing,
    lost,
    votes,
    candidacy: candidacyOf(state),
  };
}

const MAX_REMEMBERED_VOTES = 8;

interface RememberedVote {
  readonly epoch: number;
  readonly candidate: string;
}

/**
 * A peer's most recent votes, newest first, for the `status` command. After a restart, the history
 * contains only the vote stored on disk. The election does not use the history.
 */
export class VoteHistory {
  #list: readonly RememberedVote[] = [];

  get list(): readonly RememberedVote[] {
    return this.#list;
  }

  /** Records a vote for `candidate` in `epoch`, replacing any earlier vote in that epoch. */
  add(epoch: number, candidate: string): void {
    const others = this.#list.filter((vote) => vote.epoch !== epoch);
    this.#list = [{ epoch, candidate }, ...others].slice(0, MAX_REMEMBERED_VOTES);
  }
}
