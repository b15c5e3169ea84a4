// Searches for an order of a history without comparing states. That cannot prove a violation, but it
// passes a correct history whose states are too large for the full search, such as a long list.

import type { Operation } from "./history.ts";
import { applyOperation, type Model, type Outcome, toCanonicalString } from "./model.ts";

/** The number of latest choices that the search can revise. Each keeps a state in memory. */
const MAX_REVISABLE_CHOICES = 64;
/** The attempts for each operation, on average, after which the search gives up. */
const ATTEMPTS_PER_OPERATION = 20;
/** The number of trials that one attempt costs. */
const ATTEMPT_COST = 8;

/** The choice of the next operation in an order. */
interface Choice<State> {
  readonly state: State;
  /** The number of operations in the order so far. */
  readonly depth: number;
  /** The operations that may come next, in the order of their replies. */
  readonly open: readonly Operation[];
  /** The number of operations that have begun. */
  readonly begun: number;
  /** The number of open operations that have been tried. */
  tried: number;
}

/** Returns whether an order for each of `parts` was found within `trials`. */
export function findsEasyOrder<State>(
  parts: readonly (readonly Operation[])[],
  model: Model<State>,
  trials: number,
): boolean {
  const count = parts.reduce((sum, { length }) => sum + length, 0);
  let attempts = Math.min(ATTEMPTS_PER_OPERATION * count, trials / ATTEMPT_COST);
  return parts.every((part) => {
    const operations = part.toSorted((a, b) => a.begin - b.begin);
    const choices = [createChoice(operations, model.initial, [], 0, 0)];
    const order: Operation[] = [];
    for (; choices.length > 0 && attempts > 0; attempts--) {
      const choice = choices.at(-1)!;
      if (choice.open.every(({ end }) => end === Infinity)) return explains(order, model);
      const next = choice.open[choice.tried++];
      if (next === undefined) {
        choices.pop();
        continue;
      }
      const outcome = applyOperation(model, choice.state, next.name, next.args);
      if (!fits(outcome, next)) continue;
      order.splice(choice.depth, Infinity, next);
      const rest = choice.open.filter((other) => other !== next);
      choices.push(createChoice(operations, outcome.state, rest, choice.begun, order.length));
      if (choices.length > MAX_REVISABLE_CHOICES) choices.shift();
    }
    return false;
  });
}

function fits<State>(outcome: Outcome<State>, { end, answer }: Operation): boolean {
  return end === Infinity || !("answer" in outcome) ||
    toCanonicalString(outcome.answer) === toCanonicalString(answer);
}

/** Applies `order` once more, because a model that mutates its states could mislead the search. */
function explains<State>(order: readonly Operation[], model: Model<State>): boolean {
  let state = model.initial;
  return order.every((operation) => {
    const outcome = applyOperation(model, state, operation.name, operation.args);
    state = outcome.state;
    return fits(outcome, operation);
  });
}

/** Adds the operations to `open` that begin before any of them has ended. */
function createChoice<State>(
  operations: readonly Operation[],
  state: State,
  open: Operation[],
  begun: number,
  depth: number,
): Choice<State> {
  let firstEnd = open[0]?.end ?? Infinity;
  for (; begun < operations.length && operations[begun]!.begin <= firstEnd; begun++) {
    open.push(operations[begun]!);
    firstEnd = Math.min(firstEnd, operations[begun]!.end);
  }
  return { state, depth, open: open.sort((a, b) => a.end - b.end || 0), begun, tried: 0 };
}
