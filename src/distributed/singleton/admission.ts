// Decides when a singleton's voter may take part in elections. Pure.
//
// A missing vote record can mean a first start or a lost disk, and a voter cannot tell which. So a
// voter without a record generates a new voter ID, which has never voted, and the ID counts only
// once it is in the voter set. There are two ways into that set:
//
// - At the first start, every voter stores the list of all IDs, once. The voters start when all of
//   them have stored the same list. Two such lists have no ID in common, so a second voter set can
//   form only if every disk is lost.
// - Later, the voter starts as a learner, and the leader replaces the machine's old ID.

import type { VoterSetChange } from "../election/mod.ts";
import { peerOf } from "../voter/voter_id.ts";

/** The state that a voter sends to the other voters, but only after it is durably on disk. */
export interface VoterStatus {
  /** The machine's name plus a unique suffix, which changes if its stored votes are lost. */
  readonly id: string;
  /**
   * The voter set on this voter's disk. It contains only this voter's own ID until the voter has
   * stored the IDs of the other machines.
   */
  readonly voters: readonly string[];
  /** Whether the voter has ever started to take part in elections. */
  readonly started: boolean;
}

type AdmissionStep =
  | { readonly kind: "wait" }
  | { readonly kind: "start" }
  /** Store `voters` as the initial set. The election starts once all voters have the same set. */
  | { readonly kind: "accept"; readonly voters: readonly string[] }
  /** Store the voter set of the running voter `from`, and then start as a learner. */
  | { readonly kind: "join"; readonly from: VoterStatus };

/**
 * Decides whether a voter that has not joined the election yet should wait, store a voter set, or
 * start. `own` is the status of that voter.
 *
 * @param machines the names of all voting machines, sorted
 * @param others the latest status from each other machine that has sent one. It may be outdated.
 */
export function nextAdmissionStep(
  machines: readonly string[],
  own: VoterStatus,
  others: readonly VoterStatus[],
): AdmissionStep {
  if (own.started || !own.voters.includes(own.id)) return { kind: "start" };
  const running = others.find(({ started }) => started);
  if (running !== undefined) {
    return running.voters.includes(own.id) ? { kind: "start" } : { kind: "join", from: running };
  }
  if (others.length < machines.length - 1) return { kind: "wait" };
  if (own.voters.length === machines.length) {
    const isUnanimous = others.every(({ id, voters }) =>
      own.voters.includes(id) && isSameList(voters, own.voters)
    );
    return { kind: isUnanimous ? "start" : "wait" };
  }
  const voters = [own, ...others].map(({ id }) => id)
    .sort((a, b) => machines.indexOf(peerOf(a)) - machines.indexOf(peerOf(b)));
  const isPossible = others.every((other) =>
    other.voters.length === 1 || isSameList(other.voters, voters)
  );
  return isPossible ? { kind: "accept", voters } : { kind: "wait" };
}

/**
 * Returns the next change to the voter set that is needed to add the voter `id`, or undefined if
 * `id` is already in the set. If the same machine is in the set under an older ID, that ID is
 * removed first, so that no machine ever has two votes.
 */
export function nextReplacement(voters: readonly string[], id: string): VoterSetChange | undefined {
  if (voters.includes(id)) return undefined;
  const old = voters.find((voter) => peerOf(voter) === peerOf(id));
  return old === undefined ? { add: id } : { remove: old };
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((id, index) => id === b[index]);
}
