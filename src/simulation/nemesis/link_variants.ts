// Turns some planned losses into duplicates, and some planned delays into reorderings.

import type { Random } from "../../actors/mod.ts";
import { pick } from "./choices.ts";
import {
  type FaultAction,
  type RandomFaultKind,
  type RandomFaults,
  REAL_PEER,
} from "./schedule.ts";

/** The kinds that are planned as another kind, because they have the same targets and durations. */
const PLANNED_AS: Partial<Record<RandomFaultKind, RandomFaultKind>> = {
  duplicate: "loss",
  reorder: "delay",
};

/** The fraction of seeds without variants, because a duplicate hides the bugs that a loss exposes. */
const PLAIN_SHARE = 0.5;
/** A variant without a planned delay gets a jitter of up to 2 to this power, in milliseconds. */
const MAX_JITTER_EXPONENT = 7;

/** Returns the kinds of fault to plan, so that all of `kinds` can be injected. */
export function listPlannedKinds(kinds: readonly RandomFaultKind[]): RandomFaultKind[] {
  return [...new Set(kinds.map((kind) => PLANNED_AS[kind] ?? kind))];
}

/** Returns a function that gives each planned fault of one run one of the requested kinds. */
export function drawVariants(
  random: Random,
  { kinds, maxDuration }: Required<RandomFaults>,
): <T extends FaultAction>(fault: T) => T {
  const isPlain = random.next() < PLAIN_SHARE;
  return (fault) => {
    if (fault.peer === REAL_PEER || fault.do === "duplicate") return fault;
    // The late calls of a method would hold up all later messages, as any other delay does.
    if (fault.do === "delay" && fault.only !== undefined && kinds.includes("reorder")) {
      return { ...fault, do: "reorder" };
    }
    if (isPlain && kinds.includes(fault.do)) return fault;
    const kind = pick(random, kinds.filter((one) => (PLANNED_AS[one] ?? one) === fault.do));
    if (kind === fault.do) return fault;
    const jitter = Math.min(maxDuration, 2 ** random.below(MAX_JITTER_EXPONENT + 1));
    // With a jitter, the second copy of a message arrives well after the first.
    const needsJitter = kind === "duplicate"
      ? random.next() < 0.5
      : (fault.by ?? fault.jitter ?? fault.only) === undefined;
    return { ...fault, do: kind, ...(needsJitter && { jitter }) };
  };
}
