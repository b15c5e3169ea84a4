// Chooses the few members of a group that the observer lists, in time linear in the group's size.

import type { ActorCell } from "../../cell/actor_cell.ts";
import { matchesSearch, splitSearch } from "../../util/search_words.ts";
import { countLosses, STUCK_MS, type Usage } from "./usage.ts";

/** A group lists this many of its busiest members, and this many matches for each search. */
export const MAX_LISTED_MEMBERS = 20;
/** A group also lists this many stuck members, and this many that have lost messages. */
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
  for (const item of items) {
    const last = first[count - 1];
    if (last !== undefined && compare(item, last) >= 0) continue;
    first[Math.min(first.length, count - 1)] = item;
    first.sort(compare);
  }
  return first;
}

/** Returns for how many milliseconds `init`, a method or a callback has held up the mailbox. */
export function measureBlockedMs({ state, work, startedAt }: ActorCell, now: number): number {
  if (state === "starting") return now - startedAt;
  return state === "running" && work.isBlocked ? now - work.currentSince : 0;
}

/**
 * Returns the busiest members, the members in trouble, and the search results.
 *
 * @param backlogged the names of the keys for which a router holds the most messages
 */
export function chooseMembers<M extends Member>(
  members: ReadonlySet<M>,
  searches: readonly string[],
  backlogged: ReadonlySet<string | undefined>,
  now: number,
): Set<M> {
  const all = [...members];
  const worst = (measure: (member: M) => number, minimum: number): M[] =>
    selectFirst(
      all.filter((member) => measure(member) >= minimum),
      MAX_TROUBLED_MEMBERS,
      (a, b) => measure(b) - measure(a),
    );
  const chosen = new Set([
    ...selectFirst(
      all,
      MAX_LISTED_MEMBERS,
      (a, b) => b.cell.inbox.size - a.cell.inbox.size || b.usage.busyMs - a.usage.busyMs,
    ),
    ...backlogged.size === 0 ? [] : all.filter(({ cell }) => backlogged.has(cell.name)),
    ...worst(({ cell }) => measureBlockedMs(cell, now), STUCK_MS),
    ...worst(({ usage }) => countLosses(usage), 1),
  ]);
  for (const search of searches) {
    const words = splitSearch(search);
    let matches = 0;
    for (const member of members) {
      const { name = "", id } = member.cell;
      const isExact = name === search || id === search || name.endsWith(`/${search}`);
      if (isExact || matches < MAX_LISTED_MEMBERS && matchesSearch(`${name} ${id}`, words)) {
        chosen.add(member);
        matches++;
      }
    }
  }
  return chosen;
}
