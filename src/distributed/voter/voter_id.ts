// Converts between the ID of a peer and the IDs under which the peer votes.

import type { Clock } from "../../actors/mod.ts";
import { FNV_BASIS, hash } from "../../actors/random.ts";
import { SUFFIX_SEPARATOR } from "../election/names.ts";

export { peerOf } from "../election/names.ts";

/**
 * Returns a URI for `peer`, such as `troupe:peer-1`. The election compares these URIs to break ties
 * between peers. The URI stays the same across restarts.
 */
export function uriOf(peer: string): string {
  return `troupe:${peer}`;
}

/**
 * Returns a voter ID that `peer` has never used. The ID's suffix is the current time. A random
 * suffix could repeat, because a seeded system generates the same random numbers in every run.
 */
export function newVoterId(peer: string, clock: Clock): string {
  return `${peer}${SUFFIX_SEPARATOR}${Math.floor(clock.wall()).toString(36)}`;
}

/**
 * Returns the voter ID that `peer` uses in a network of several machines: the peer ID plus a hash
 * of the second argument. That argument must be a unique string, such as an ID of the machine's
 * current start.
 */
export function voterOf(peer: string, uniqueText: string): string {
  return `${peer}${SUFFIX_SEPARATOR}${hash(uniqueText, FNV_BASIS).toString(36)}`;
}
