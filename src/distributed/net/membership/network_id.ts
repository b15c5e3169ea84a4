// Network IDs. Wherever two IDs meet, the ID that sorts first remains.

import type { MemberList } from "./roster.ts";

/** The prefix of an ID that is sent only for comparison. No machine adopts it: it sorts last. */
export const PROBE = "~";

const LEARNER_PREFIX = "net-~";

/**
 * Returns the ID that a new machine proposes if it meets a machine without a network. The ID sorts
 * after the UUID of a network that was created on purpose, and a learner's ID sorts later still.
 */
export function proposeNetworkId(key: string, life: string = "", known?: MemberList): string {
  const isLearner = known?.cards.some((card) => card.key === key && !card.voters);
  return `${isLearner ? LEARNER_PREFIX : "net-"}${key} ${life}`;
}

/** Returns whether no machine that offers voters has created the network `id` yet. */
export function needsCreator(id: string | undefined): boolean {
  return id === undefined || id.startsWith(LEARNER_PREFIX);
}

/** The saved network of a machine that cannot be sure that its passphrase belongs to it. */
interface UnconfirmedNetwork {
  readonly id: string | undefined;
  /** Whether the machine may create a network. Such a machine never switches networks. */
  readonly isFounder: boolean;
}

/**
 * Returns the ID to send before the comparison. The other machine may be unsure of its network too,
 * so the ID is marked as a probe, unless it is a founder's.
 */
export function encodeOwnNetwork({ id, isFounder }: UnconfirmedNetwork): string | undefined {
  return isFounder ? id : PROBE + id;
}

export interface NetworkComparison extends UnconfirmedNetwork {
  /** The ID or probe that the other machine sent, or undefined if it has no network. */
  readonly received: string | undefined;
  /** Whether this machine has yet to finish its first startup of this run. */
  readonly isStarting: boolean;
  /**
   * Whether the other machine's probe counts as a confirmation. It does if the user named that
   * machine's address, or if the saved network has no record of its passphrase.
   */
  readonly isTrusted: boolean;
}

/**
 * - `confirm`: Admit the other machine, and keep the network.
 * - `switch`: Forget the member list, and join the other machine's network.
 * - `unconfirmed`: Admit the other machine, but remain unsure of the network.
 * - `postpone`: Close the connection until this machine has started.
 * - `reject`: Reject the other machine, because it is not a member.
 */
export type NetworkVerdict = "confirm" | "switch" | "unconfirmed" | "postpone" | "reject";

/** Decides what a machine with an unconfirmed network does when it meets another machine. */
export function compareNetworks(
  { id, isFounder, received, isStarting, isTrusted }: NetworkComparison,
): NetworkVerdict {
  if (received === undefined) return isFounder ? "confirm" : "reject";
  if (received === id) return "confirm";
  if (received !== PROBE + id) return isStarting && !isFounder ? "switch" : "reject";
  if (isFounder || isTrusted) return "confirm";
  // Two members with a changed passphrase may have come to another network together. They confirm
  // nothing to each other, and look for that network first.
  return isStarting ? "postpone" : "unconfirmed";
}
