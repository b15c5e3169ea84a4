// Splits a `link` fault into one-way faults that do not overlap.

type Direction = readonly [from: readonly string[], to: readonly string[]];

/**
 * Returns the senders and receivers of a `link` fault, so that no link is covered twice.
 *
 * @param threadOf identifies the thread of a target, because links connect threads
 */
export function listDirections(
  [from, to]: Direction,
  both: boolean,
  threadOf: (name: string) => string = (name) => name,
): Direction[] {
  if (!both) return [[from, to]];
  const sending = new Set(from.map(threadOf));
  const common = new Set(to.map(threadOf).filter((thread) => sending.has(thread)));
  // The directions overlap only between two threads that are both on both sides.
  if (common.size < 2) return [[from, to], [to, from]];
  const isCommon = (name: string): boolean => common.has(threadOf(name));
  const isOneSided = (name: string): boolean => !isCommon(name);
  const directions: Direction[] = [
    [from, to],
    [to.filter(isOneSided), from],
    [to.filter(isCommon), from.filter(isOneSided)],
  ];
  return directions.filter((ends) => ends.every(({ length }) => length > 0));
}
