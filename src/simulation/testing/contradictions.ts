// Finds the few operations that explain why a reply is not linearizable.

import type { Operation } from "./history.ts";
import { historyPrefix, LinearizationSearch, type Violation } from "./linearization_search.ts";
import type { Model } from "./model.ts";

/** The searches only improve a report, so they get a small budget. */
const MAX_TRIALS = 50_000;
const MAX_CONCURRENT_OPERATIONS = 2;

/**
 * Returns the operations that the wrong reply contradicts, in the order of their starts: the one
 * that made the reply outdated, the last one that had ended, and the latest that overlap with either
 * the first of these or the failed operation.
 */
export function findContradicted<State>(violation: Violation, model: Model<State>): Operation[] {
  const { operation, operations } = violation;
  const answered = operations.filter(({ end }) => end < Infinity).sort((a, b) => a.end - b.end);
  const earlier = answered.filter(({ end }) => end < operation.begin);
  const prefix = historyPrefix(answered.indexOf(operation), answered, operations);
  const outdating = findOutdating(operation, earlier, prefix, model);
  const byStart = operations.toSorted((a, b) => a.begin - b.begin);
  const listOverlapping = (one: Operation): Operation[] =>
    byStart.filter((other) => other !== one && other.begin <= one.end && other.end >= one.begin)
      .slice(-MAX_CONCURRENT_OPERATIONS);
  const found = new Set([
    ...outdating ? [outdating, ...listOverlapping(outdating)] : [],
    earlier.at(-1),
    ...listOverlapping(operation),
  ]);
  return byStart.filter((other) => other !== operation && found.has(other));
}

/**
 * Returns the last of `earlier` such that the reply would have been right if `operation` had begun
 * before its end. Returns undefined if the reply was never right, or if the search cannot decide.
 */
function findOutdating<State>(
  operation: Operation,
  earlier: readonly Operation[],
  history: readonly Operation[],
  model: Model<State>,
): Operation | undefined {
  const budget = { trials: MAX_TRIALS };
  let [low, high] = [-1, earlier.length - 1];
  try {
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      const sooner = { ...operation, begin: earlier[middle]!.end };
      const changed = history.map((one) => one === operation ? sooner : one);
      const found = new LinearizationSearch(changed, model, budget, false).run();
      if (found === budget) return undefined;
      if (found === undefined) low = middle;
      else high = middle - 1;
    }
  } catch {
    // The model rejects an order that the real history does not allow. That must not hide the violation.
    return undefined;
  }
  return earlier[low];
}
