// Explains the timeout of an ask with what its thread knows about the target.

import type { ActorCell } from "../cell/actor_cell.ts";
import { adviseOnBacklog, MIN_BACKLOG_CALLS, RAISE_TIMEOUT } from "../errors.ts";
import { type ActorId, labelOf } from "../ids.ts";
import type { PendingAsk } from "./asks.ts";

/** The maximum number of waiting asks that a hint lists. */
const MAX_LISTED_ASKS = 8;
/** Thousands of calls can time out behind an actor that has thousands of pending asks. */
const MAX_EXAMINED_ASKS = 32;

const LIMIT_LOAD = adviseOnBacklog("make fewer calls, or reject the excess with mailbox.capacity");
const USE_TREE = 'To see what the actor is waiting for, run "troupe tree".';
/** A method may not await its ask, so a cycle does not prove a deadlock. */
const BREAK_CYCLE = "If each method awaits its call, they are deadlocked, and a longer limit in " +
  ".with({ timeout }) will not help. Use tell for one of the calls.";

/** The actors and the pending asks of one thread. */
interface ThreadView {
  findCell(id: ActorId): ActorCell | undefined;
  /** Returns up to `limit` pending asks of the actor `by`, oldest first. */
  listAsks(by: ActorId, limit: number): readonly PendingAsk[];
  /** Returns how many of the `limit` following asks have long been waiting for the same actor. */
  countWaiting(limit: number): number;
}

/** Returns the sentences that follow "timed out" in the message of `ask`, which was delivered. */
export function explainTimeout(ask: PendingAsk, thread: ThreadView): string {
  const target = thread.findCell(ask.to);
  // A router only forwards the call to a key, a singleton or a pool's thread.
  if (target === undefined || target.work.forward !== undefined) {
    const waiting = thread.countWaiting(MAX_EXAMINED_ASKS);
    if (waiting < MIN_BACKLOG_CALLS) return `${RAISE_TIMEOUT} ${USE_TREE}`;
    return `At least ${waiting} other calls were waiting too. ${LIMIT_LOAD} ${USE_TREE}`;
  }
  const { size } = target.inbox;
  const advice = size < MIN_BACKLOG_CALLS
    ? RAISE_TIMEOUT
    : `Its mailbox held ${size} messages. ${LIMIT_LOAD}`;
  const { waits, isCycle } = followWaits(ask, thread);
  const steps = waits.map(({ to, name, method }) =>
    `waiting for "${method}" on ${thread.findCell(to)?.label ?? labelOf(to, name)}`
  );
  const running = target.work.isBlocked ? target.current?.method : undefined;
  const states = [running && `running "${running}"`, steps.join(", which was ")].filter(Boolean);
  if (states.length === 0) return advice;
  return `The actor was ${states.join(" and ")}. ${isCycle ? BREAK_CYCLE : advice}`;
}

/**
 * Lists the ask that blocks the target of `ask`, then the ask that blocks that ask's target, and so
 * on. Prefers an actor's newer asks, because older ones often belong to a background loop.
 */
function followWaits(
  ask: PendingAsk,
  thread: ThreadView,
): { readonly waits: PendingAsk[]; readonly isCycle: boolean } {
  const isBlocked = (id: ActorId): boolean => thread.findCell(id)?.work.isBlocked === true;
  const visited = new Set([ask.by]);
  const waits: PendingAsk[] = [];
  for (let id = ask.to; isBlocked(id) && waits.length < MAX_LISTED_ASKS;) {
    if (visited.has(id)) return { waits, isCycle: waits.length > 0 };
    visited.add(id);
    const next = thread.listAsks(id, MAX_EXAMINED_ASKS).at(-1);
    if (next === undefined) break;
    waits.push(next);
    id = next.to;
  }
  return { waits, isCycle: false };
}
