// The measurements of an observed system, and their sums.

import type { KeyBacklog } from "../../key_protocol/routing.ts";
import type { SingletonLeader } from "../../lease.ts";
import type { ActorId, NodeId } from "../../mod.ts";

/** An actor counts as stuck if one call has held up its mailbox for this long. */
export const STUCK_MS = 1_000;
/** A key that has handled fewer messages is never reported as hot. */
export const HOT_MESSAGES: number = 1_000;

/** The work of one or more actors since their start. */
export interface Usage {
  handled: number;
  failed: number;
  /** The number of actors that exited with an error. */
  crashes: number;
  /** The time in methods and callbacks, including awaits that block the mailbox. */
  busyMs: number;
  /** The part of `busyMs` before each first `await`, during which the thread ran nothing else. */
  blockingMs: number;
  /** The number of tells that were dropped. */
  dropped: number;
  /** The number of asks that were rejected because of a capacity limit. */
  rejected: number;
  /** The number of asks that timed out. */
  timeouts: number;
  /** The method of the longest call, and the duration of that call. */
  slowestMethod: string;
  slowestMs: number;
}

export function emptyUsage(): Usage {
  return {
    handled: 0,
    failed: 0,
    crashes: 0,
    busyMs: 0,
    blockingMs: 0,
    dropped: 0,
    rejected: 0,
    timeouts: 0,
    slowestMethod: "",
    slowestMs: 0,
  };
}

/** Adds `part` to `sum`, and returns `sum`. */
export function addUsage(sum: Usage, part: Readonly<Usage>): Usage {
  sum.handled += part.handled;
  sum.failed += part.failed;
  sum.crashes += part.crashes;
  sum.busyMs += part.busyMs;
  sum.blockingMs += part.blockingMs;
  sum.dropped += part.dropped;
  sum.rejected += part.rejected;
  sum.timeouts += part.timeouts;
  if (part.slowestMs > sum.slowestMs) {
    sum.slowestMethod = part.slowestMethod;
    sum.slowestMs = part.slowestMs;
  }
  return sum;
}

export function countLosses({ dropped, rejected, timeouts }: Readonly<Usage>): number {
  return dropped + rejected + timeouts;
}

export interface MeasuredActor {
  readonly id: ActorId;
  readonly usage: Usage;
  /** The time for which the current call, or `init`, has held up the mailbox. */
  readonly blockedMs: number;
  /** The location at which the actor was defined, such as `file:///srv/cart.js:3`. */
  readonly source: string | undefined;
  /** The key of the actor's group, if the actor is unnamed or keyed. */
  readonly group: string | undefined;
  /** The name of the actor's definition, if the actor is in a group. */
  readonly label: string | undefined;
  /** Set if the actor routes the calls of a `singleton()`. */
  readonly singleton: { readonly leader: SingletonLeader | undefined } | undefined;
}

/**
 * The unnamed actors of one definition, or the actors of one `keyed()` specification, on one thread.
 * Only a few members are listed as actors, so a report stays small.
 */
export interface MeasuredGroup {
  readonly key: string;
  readonly node: NodeId;
  /** The name of the `init` function, the file and line of the definition, or `name/*` if keyed. */
  readonly label: string;
  readonly source: string | undefined;
  readonly isKeyed: boolean;
  /** The parent of the newest member. */
  readonly parent: ActorId | undefined;
  /** The nearest ancestor of the newest member that is in no group. */
  readonly ancestor: ActorId | undefined;
  /** The actor and method that spawned the newest member, such as `place() of checkout`. */
  readonly spawnedBy: string | undefined;
  readonly exited: number;
  /** The number of running members that are not listed. */
  readonly unlisted: number;
  /** The number of messages in the mailboxes of the unlisted members, and in the router. */
  readonly queued: number;
  /** The keys for which a router on this thread holds the most messages. */
  readonly backlogs: readonly KeyBacklog[];
  /** The sum over the exited and the unlisted members. */
  readonly usage: Usage;
}

/** The measurements of one thread. */
export interface Measurements {
  readonly actors: readonly MeasuredActor[];
  readonly groups: readonly MeasuredGroup[];
  /** The sum over all actors that have run on the thread. */
  readonly total: Usage;
}
