// Decides which peers of a network should vote. The tracker applies one change at a time.

import { compareNatural } from "../../../actors/util/text.ts";
import type { VoterSetChange } from "../../../distributed/election/mod.ts";

/** How long a voter may be silent before it is replaced. */
const SILENCE_LIMIT_MS = 30_000;
/**
 * How long a non-voting machine must have been connected to count as stable. The voter set grows
 * from three to five machines only when five machines are stable.
 */
const STABLE_AFTER_MS = 30_000;
/** Limits the tracker's choice. Voters that an operator adds can exceed this number. */
export const MAX_VOTERS = 5;

/** A voter, or a peer that follows the tracker and could become a voter. */
export interface Candidate {
  /** The voter ID. */
  readonly id: string;
  readonly machine: MachineFacts;
  /** Whether the ID is in the voter set. */
  readonly votes: boolean;
  /** Whether the peer is the tracker. */
  readonly leads: boolean;
  /** Whether the peer's machine allows the peer to vote. */
  readonly mayVote: boolean;
  /** An operator's override: `true` after `troupe voters add`, and `false` after `remove`. */
  readonly pin: boolean | undefined;
  /** How long the voter has not responded to the tracker, or `undefined` if it responds. */
  readonly silentMs: number | undefined;
  /** Permanently gone: the machine has left or is banned, or the peer lost its vote record. */
  readonly gone: boolean;
}

export interface MachineFacts {
  readonly name: string;
  /** How long the machine has been connected to the tracker's machine. */
  readonly connectedMs: number;
  /** When the machine started, in milliseconds since 1970. */
  readonly startedAt: number;
  /** The number of other machines that this machine reaches without a relay. */
  readonly directLinks: number;
}

/**
 * Returns the next single change to the voter set, or `undefined` if no change is needed. Dead
 * voters are removed first, because they raise the quorum size without voting. Missing voters are
 * added next. Surplus voters are removed after that, and the tracker (leader) is the last of them.
 */
export function nextVoterChange(candidates: readonly Candidate[]): VoterSetChange | undefined {
  const dead = candidates.find((candidate) => candidate.votes && isDead(candidate));
  if (dead !== undefined) return { remove: dead.id };
  const alive = candidates.filter((candidate) => !isDead(candidate));
  const wanted = new Set([
    ...alive.filter(({ pin }) => pin === true),
    ...chooseVoters(alive.filter(({ pin, mayVote }) => pin !== false && mayVote)),
  ]);
  if (wanted.size === 0) return undefined;
  const missing = [...wanted].find(({ votes }) => !votes);
  if (missing !== undefined) return { add: missing.id };
  const [surplus] = sortBy(
    alive.filter((candidate) => candidate.votes && !wanted.has(candidate)),
    (voter) => [Number(voter.leads), Number(!isSilent(voter))],
    ({ id }) => id,
  );
  return surplus && { remove: surplus.id };
}

function isDead({ gone, silentMs = 0 }: Candidate): boolean {
  return gone || silentMs >= SILENCE_LIMIT_MS;
}

function isSilent({ silentMs }: Candidate): boolean {
  return silentMs !== undefined;
}

/**
 * Chooses the voters. With at least three machines, picks three or five machines and one peer on
 * each. With fewer machines, all voters are on one machine, because with two voting machines the
 * loss of either would break the quorum.
 */
function chooseVoters(candidates: readonly Candidate[]): Candidate[] {
  const peers = sortBy(
    candidates,
    (peer) => [seniorityOf(peer), Number(isSilent(peer)), Number(!peer.leads)],
    ({ id }) => id,
  );
  const bestOfMachine = new Map<string, Candidate>();
  for (const peer of peers) {
    if (!bestOfMachine.has(peer.machine.name)) bestOfMachine.set(peer.machine.name, peer);
  }
  // The ranking of machines must not depend on which peer is the tracker. Otherwise each new
  // tracker could undo the choice of the previous one.
  const ranked = sortBy([...bestOfMachine.values()], (peer) => [
    seniorityOf(peer),
    Number(isSilent(peer)),
    Number(!isStable(peer)),
    -peer.machine.directLinks,
    peer.machine.startedAt,
  ], ({ machine }) => machine.name);
  if (ranked.filter(isStable).length >= MAX_VOTERS) return ranked.slice(0, MAX_VOTERS);
  if (ranked.length >= 3) return ranked.slice(0, 3);
  return peers.filter(({ machine }) => machine.name === ranked[0]?.machine.name)
    .filter(({ votes }, index) => votes || index < MAX_VOTERS);
}

/**
 * Ranks a peer for selection as a voter, where lower is better: 0 for a voter that was chosen
 * automatically, 1 for a voter that an operator added, and 2 for a non-voter. With this order, a
 * voter that an operator adds never displaces an existing voter.
 */
function seniorityOf({ votes, pin }: Candidate): number {
  if (!votes) return 2;
  return pin === true ? 1 : 0;
}

function isStable({ votes, machine }: Candidate): boolean {
  return votes || machine.connectedMs >= STABLE_AFTER_MS;
}

/** Sorts in ascending order by each number of `keysOf` in turn, and then by name. */
function sortBy<T>(
  items: readonly T[],
  keysOf: (item: T) => readonly number[],
  nameOf: (item: T) => string,
): T[] {
  return items.toSorted((a, b) => {
    const others = keysOf(b);
    const difference = keysOf(a).map((key, i) => key - others[i]!).find((each) => each !== 0);
    return difference ?? compareNatural(nameOf(a), nameOf(b));
  });
}
