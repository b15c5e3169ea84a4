// The voter set, its versions, and quorum arithmetic.

import type { Settings } from "./options.ts";

/** A voter's stable ID. A peer that loses its vote record gets a new voter ID. */
export type PeerId = string;

/**
 * Returns whether the first peer has priority over the second when the protocol breaks a tie. The
 * smaller URI wins, compared by UTF-16 code units, and then the smaller peer ID (see rule R1 in
 * docs/internals/election.md).
 *
 * @example
 * ```ts
 * precedes("peer://a", "p2", "peer://b", "p1"); // true: the URI decides
 * precedes("peer://a", "p2", "peer://a", "p1"); // false: equal URIs, the peer ID decides
 * ```
 */
export function precedes(uri: string, peer: PeerId, otherUri: string, otherPeer: PeerId): boolean {
  return uri === otherUri ? peer < otherPeer : uri < otherUri;
}

/** The version of a voter set. Versions are ordered by `epoch`, then by `version`. */
export interface ConfigId {
  /** The epoch of the tracker that wrote the voter set, or 0 for the initial set. */
  readonly epoch: number;
  /** A counter that starts at 1 for the initial voter set and increases with each change. */
  readonly version: number;
}

/** A versioned voter set. Each peer stores it on disk together with its vote. */
export interface Config extends ConfigId {
  /** One or more unique voter IDs, in the same order on every peer. */
  readonly voters: readonly PeerId[];
  /**
   * The ID of the lineage (generation) to which this voter set belongs. A new generation starts
   * when a multi-machine network is created, or when its voters are replaced by force after losing
   * their majority. Votes from one generation never count in another (see rule R11 in
   * docs/internals/election.md). Absent in a single-machine cluster.
   */
  readonly generation?: string;
}

/** Negative if `a` is older than `b`. An absent generation is older than all others. */
export function compareGenerations(a: string = "", b: string = ""): number {
  return a === b ? 0 : a < b ? -1 : 1;
}

/** Returns the newest of `configs`, or `undefined` if the list is empty. */
export function newestConfig(configs: readonly Config[]): Config | undefined {
  return configs.toSorted((a, b) =>
    compareGenerations(b.generation, a.generation) || compareConfig(b.epoch, b.version, a)
  )[0];
}

export function firstConfig(voters: readonly PeerId[]): Config {
  return { epoch: 0, version: 1, voters };
}

/** Negative if the version (`epoch`, `version`) is older than `other`, positive if it is newer. */
export function compareConfig(epoch: number, version: number, other: ConfigId): number {
  return epoch - other.epoch || version - other.version;
}

/** A change that adds one voter to the voter set or removes one. */
export type VoterSetChange = { readonly add: PeerId } | { readonly remove: PeerId };

export function changeVoters(voters: readonly PeerId[], change: VoterSetChange): readonly PeerId[] {
  return "add" in change
    ? [...voters, change.add]
    : voters.filter((voter) => voter !== change.remove);
}

export function isVoter(config: Config, peer: PeerId): boolean {
  return config.voters.includes(peer);
}

/** Any two majorities share at least one peer. */
export function majority(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * Returns the number of votes needed to elect a tracker. The number depends on the whole voter set,
 * never on the peers that are currently reachable (see rule R6 in docs/internals/election.md).
 */
export function quorumOf(
  settings: Partial<Pick<Settings, "quorum" | "unsafe">>,
  config: Pick<Config, "voters">,
): number {
  const { length } = config.voters;
  const safe = majority(length);
  if (settings.quorum === undefined) return safe;
  // Voters may have been added or removed since the `quorum` option was validated. Keep the quorum
  // at or below the number of voters and, unless `unsafe` is set, at or above a majority.
  const wanted = settings.unsafe ? settings.quorum : Math.max(settings.quorum, safe);
  return Math.min(wanted, length);
}

/**
 * Returns the same array if `peer` is not a voter or was already counted (see rules R1 and R6 in
 * docs/internals/election.md).
 */
export function addGrant(
  tally: readonly PeerId[],
  config: Config,
  peer: PeerId,
): readonly PeerId[] {
  return !isVoter(config, peer) || tally.includes(peer) ? tally : [...tally, peer];
}

interface Tally {
  readonly settings: Settings;
  readonly config: Config;
  readonly tally: readonly PeerId[];
}

/** A candidate cannot win until its own vote is on disk (see row 7 in docs/internals/election.md). */
export function hasQuorum({ settings, config, tally }: Tally): boolean {
  return tally.length >= quorumOf(settings, config) && tally.includes(settings.peerId);
}
