// Chooses the few members of a group that the observer lists, in time linear in the group's size.

import type { ActorCell } from "../../cell/actor_cell.ts";
import { createExactMatcher, matchesSearch, splitSearch } from "../../util/search_words.ts";
import { countLosses, HOT_MESSAGES, STUCK_MS, type Usage } from "./usage.ts";

/** A group lists this many of its busiest members, and this many matches for each search. */
export const MAX_LISTED_MEMBERS = 20;
/** A group also lists this many members each that are stuck, have lost messages or may be hot. */
const MAX_TROUBLED_MEMBERS = 5;

interface Member {
  readonly cell: ActorCell;
  readonly usage: Usage;
}

/** Returns the first `count` of `items` in the order of `compare`. */
export function selectFirst<T>(
  items: Iterable<T>,
  count: number,
  compare: (a: T, b: T) => number,
): T[] {
  const first: T[] = [];
  for (const item of items) keepIfFirst(first, item, count, compare);
  return first;
}

function keepIfFirst<T>(first: T[], item: T, count: number, compare: (a: T, b: T) => number): void {
  const last = first[count - 1];
  if (last !== undefined && compare(item, last) >= 0) return;
  first[Math.min(first.length, count - 1)] = item;
  first.sort(compare);
}

/** Returns for how many milliseconds `init`, a method or a callback has held up the mailbox. */
export function measureBlockedMs({ state, work, startedAt }: ActorCell, now: number): number {
  if (state === "starting") return now - startedAt;
  return state === "running" && work.isBlocked ? now - work.currentSince : 0;
}

/**
 * Returns the busiest members, the members that are stuck or have lost messages, and the search
 * results.
 *
 * @param backlogged the names of the keys for which a router holds the most messages
 */
export function chooseMembers<M extends Member>(
  members: ReadonlySet<M>,
  searches: readonly string[],
  backlogged: ReadonlySet<string | undefined>,
  now: number,
): Set<M> {
  const byLoad = (a: M, b: M): number =>
    b.cell.inbox.size - a.cell.inbox.size || b.usage.busyMs - a.usage.busyMs;
  const byBlockedMs = (a: M, b: M): number =>
    measureBlockedMs(b.cell, now) - measureBlockedMs(a.cell, now);
  const byLosses = (a: M, b: M): number => countLosses(b.usage) - countLosses(a.usage);
  const byHandled = (a: M, b: M): number => b.usage.handled - a.usage.handled;
  const [busiest, stuck, lossy, held, hot]: [M[], M[], M[], M[], M[]] = [[], [], [], [], []];
  for (const member of members) {
    const { cell, usage } = member;
    keepIfFirst(busiest, member, MAX_LISTED_MEMBERS, byLoad);
    if (measureBlockedMs(cell, now) >= STUCK_MS) {
      keepIfFirst(stuck, member, MAX_TROUBLED_MEMBERS, byBlockedMs);
    }
    if (countLosses(usage) > 0) keepIfFirst(lossy, member, MAX_TROUBLED_MEMBERS, byLosses);
    if (usage.handled >= HOT_MESSAGES) keepIfFirst(hot, member, MAX_TROUBLED_MEMBERS, byHandled);
    if (backlogged.size > 0 && backlogged.has(cell.name)) held.push(member);
  }
  const chosen = new Set([...busiest, ...held, ...stuck, ...lossy, ...hot]);
  for (const search of searches) {
    const words = splitSearch(search);
    const isExact = createExactMatcher(search);
    let matches = 0;
    for (const member of members) {
      const { name = "", id } = member.cell;
      if (
        isExact(name, id) || matches < MAX_LISTED_MEMBERS && matchesSearch(`${name} ${id}`, words)
      ) {
        chosen.add(member);
        matches++;
      }
    }
  }
  return chosen;
}
