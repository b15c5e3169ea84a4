// Insertion and binary search for arrays that are sorted by time.

import { bisect } from "../../../actors/util/bisect.ts";

/** The resolution of the times in a page link, in milliseconds. */
export const TICK_MS = 0.001;

/** Inserts `item` into a time-sorted array. Scans from the end, where most new items belong. */
export function insertByTime<T>(items: T[], item: T, timeOf: (item: T) => number): void {
  const t = timeOf(item);
  let i = items.length;
  while (i > 0 && timeOf(items[i - 1]!) > t) i--;
  if (i === items.length) items.push(item);
  else items.splice(i, 0, item);
}

/** Returns the index of the first item later than `t`, or the array's length if there is none. */
export function indexAfter<T>(items: readonly T[], t: number, timeOf: (item: T) => number): number {
  return bisect(items.length, (index) => timeOf(items[index]!) <= t);
}

/** Returns the index of the last item earlier than `t`, or -1 if there is none. */
export function indexBefore<T>(
  items: readonly T[],
  t: number,
  timeOf: (item: T) => number,
): number {
  return bisect(items.length, (index) => timeOf(items[index]!) < t) - 1;
}
