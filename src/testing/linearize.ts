import { warnOnce } from "../actor/validate.ts";
import type { Operation } from "./history.ts";
import { type Model, outcomeOf } from "./model.ts";
import { keyText } from "./value_text.ts";

/** Why a history is not linearizable. */
export interface Violation {
  /** The first operation whose answer no order explains together with those before it. */
  readonly operation: Operation;
  /** Answers that some order would explain. */
  readonly right: readonly unknown[];
  /** All operations with its key. */
  readonly operations: readonly Operation[];
}

/** The steps that a search has left. */
export interface Budget {
  /** How often an operation is tried after others. */
  trials: number;
}

/**
 * Looks for an order of the operations that explains all answers, in which each takes effect between its beginning and its end. Gives
 * why there is none, undefined if there is one, `budget` if that is spent before either is known.
 *
 * This is Wing and Gong's search with Lowe's improvements: an operation takes effect only when an answer demands it ("just in time"), no
 * combination of state and operations is looked at twice, and operations with different keys are checked apart.
 */
export function violationOf<State>(
  operations: readonly Operation[],
  model: Model<State>,
  budget: Budget,
): Violation | Budget | undefined {
  const parts = new Map<string, Operation[]>();
  for (const operation of operations) {
    const key = model.key === undefined ? "" : keyText(model.key(...operation.args));
    const part = parts.get(key);
    if (part === undefined) parts.set(key, [operation]);
    else part.push(operation);
  }
  for (const part of parts.values()) {
    const found = new Search(part, model, budget).run();
    if (found === budget) return budget;
    if (found !== undefined) return earliest(part, model, found as Violation, budget);
  }
  return undefined;
}

/**
 * The violation that shows first. A search of the whole history knows what will be answered later, and may take offence at a right answer
 * because a wrong one follows.
 */
function earliest<State>(
  operations: readonly Operation[],
  model: Model<State>,
  found: Violation,
  budget: Budget,
): Violation {
  const answered = operations.filter(({ end }) => end < Infinity).sort((a, b) => a.end - b.end);
  let [low, high] = [0, answered.length - 1];
  while (low < high) {
    const middle = (low + high) >> 1;
    const sooner = new Search(knownAt(middle, answered, operations), model, budget).run();
    if (sooner === budget) return { ...found, operations };
    if (sooner === undefined) low = middle + 1;
    else [high, found] = [middle, sooner as Violation];
  }
  const operation = answered[high]!;
  if (found.operation === operation) return { ...found, operations };
  // The search stuck at an earlier answer, which was right until this one came.
  const known = knownAt(high, answered, operations);
  const search = new Search(known, model, budget);
  search.run();
  const right = search.answersTo(operation).slice(0, TRIED).filter((answer) => {
    const instead = known.map((one) => one === operation ? { ...one, answer } : one);
    return new Search(instead, model, budget).run() === undefined;
  });
  return { operation, right, operations };
}

/** Other answers that are tried at most, for one that would be right. */
const TRIED = 20;

/** The operations as they were known when the one at `index` of those that were `answered` was. */
function knownAt(
  index: number,
  answered: readonly Operation[],
  operations: readonly Operation[],
): Operation[] {
  const later = new Set(answered.slice(index + 1));
  return operations.filter(({ begin }) => begin <= answered[index]!.end).map((operation) =>
    later.has(operation) ? { ...operation, end: Infinity, answer: undefined } : operation
  );
}

/** An operation while it is under way. */
interface Open {
  readonly operation: Operation;
  /** One bit, no other open operation's. */
  readonly bit: bigint;
  /** The same for the same question. */
  readonly call: number;
  /** The same for the same answer; undefined where none came. */
  readonly answer: number | undefined;
}

/** An answer arrives: its operation has taken effect by now. */
interface Arrival {
  readonly due: Open;
  /** All that have begun and had no answer before, the soonest answered last. */
  readonly open: readonly Open[];
}

/** How far an order has come. */
interface Progress {
  /** The next arrival to explain. */
  readonly at: number;
  /** Open operations that have taken effect. */
  readonly taken: bigint;
  readonly state: number;
}

/** The effect of a question on a state. */
interface Step {
  readonly state: number;
  /** The right answer; undefined where any is right. */
  readonly answer: number | undefined;
}

class Search<State> {
  readonly #model: Model<State>;
  readonly #budget: Budget;
  readonly #operations: readonly Operation[];
  readonly #arrivals: readonly Arrival[];
  readonly #states = new Numbered<State>();
  readonly #answers = new Numbered<unknown>();
  readonly #calls = new Numbered<readonly [name: string, ...args: unknown[]]>();
  /** By state and call. */
  readonly #steps: Step[][] = [];
  readonly #seen = new Set<string>();

  constructor(operations: readonly Operation[], model: Model<State>, budget: Budget) {
    this.#model = model;
    this.#budget = budget;
    this.#operations = operations.toSorted((a, b) => a.begin - b.begin);
    this.#arrivals = this.#arrivalsOf(this.#operations);
  }

  run(): Violation | Budget | undefined {
    const initial = { at: 0, taken: 0n, state: this.#states.of(this.#model.initial) };
    const left: Progress[] = [initial];
    let furthest: Progress[] = [];
    for (let next = left.pop(); next !== undefined; next = left.pop()) {
      if (this.#budget.trials <= 0) return this.#budget;
      const progress = this.#passed(next);
      if (progress.at === this.#arrivals.length) return undefined;
      const ahead = progress.at - (furthest[0]?.at ?? -1);
      if (ahead > 0) furthest = [progress];
      else if (ahead === 0) furthest.push(progress);
      for (const further of this.#further(progress)) {
        const key = `${further.at} ${further.taken} ${further.state}`;
        if (this.#seen.has(key)) continue;
        this.#seen.add(key);
        left.push(further);
      }
    }
    return this.#violation(furthest);
  }

  /** What the model answers to the question of `operation` in the states in which this search has tried it. */
  answersTo({ name, args }: Operation): unknown[] {
    const call = this.#calls.of([name, ...args]);
    const answers = new Set(this.#steps.flatMap((steps) => steps[call]?.answer ?? []));
    return [...answers].map((answer) => this.#answers.at(answer));
  }

  /** Goes on over the answers of operations that have taken effect already. */
  #passed({ at, taken, state }: Progress): Progress {
    for (; at < this.#arrivals.length; at++) {
      const { bit } = this.#arrivals[at]!.due;
      if ((taken & bit) === 0n) break;
      taken &= ~bit;
    }
    return { at, taken, state };
  }

  /** One operation more takes effect; the one that is answered first comes last, which is looked at first. */
  #further({ at, taken, state }: Progress): Progress[] {
    const further: Progress[] = [];
    const lost = new Set<number>();
    for (const { bit, call, answer } of this.#arrivals[at]!.open) {
      if ((taken & bit) !== 0n) continue;
      this.#budget.trials--;
      const step = this.#step(state, call);
      if (answer === undefined) {
        // An operation that changes nothing need not have happened, and of equal ones it does not matter which did.
        if (step.state === state || lost.has(call)) continue;
        lost.add(call);
      } else if (step.answer !== undefined && step.answer !== answer) continue;
      further.push({ at, taken: taken | bit, state: step.state });
    }
    return further;
  }

  #step(state: number, call: number): Step {
    const steps = this.#steps[state] ??= [];
    let step = steps[call];
    if (step === undefined) {
      const [name, ...args] = this.#calls.at(call);
      const before = this.#states.at(state);
      const outcome = outcomeOf(this.#model, before, name, args);
      if (outcome.state === before && this.#states.of(before) !== state) {
        warnOnce(
          `The model's "${name}" changes its state in place, so verdicts may be wrong: give a new one`,
        );
      }
      const answer = "answer" in outcome ? this.#answers.of(outcome.answer) : undefined;
      step = steps[call] = { state: this.#states.of(outcome.state), answer };
    }
    return step;
  }

  #arrivalsOf(operations: readonly Operation[]): Arrival[] {
    const arrivals: Arrival[] = [];
    let open: Open[] = [];
    let free: bigint[] = [];
    let begun = 0;
    const answered = operations.filter(({ end }) => end < Infinity).sort((a, b) => a.end - b.end);
    for (const operation of answered) {
      for (; (operations[begun]?.begin ?? Infinity) <= operation.end; begun++) {
        const { name, args, end, answer } = operations[begun]!;
        open.push({
          operation: operations[begun]!,
          bit: free.pop() ?? 1n << BigInt(open.length),
          call: this.#calls.of([name, ...args]),
          answer: end === Infinity ? undefined : this.#answers.of(answer),
        });
      }
      open.sort((a, b) => b.operation.end - a.operation.end || 0);
      const due = open.find((one) => one.operation === operation)!;
      arrivals.push({ due, open });
      open = open.filter((one) => one !== due);
      free = [...free, due.bit];
    }
    return arrivals;
  }

  #violation(furthest: readonly Progress[]): Violation {
    const { operation, call } = this.#arrivals[furthest[0]!.at]!.due;
    const right = new Set(furthest.map(({ state }) => this.#step(state, call).answer!));
    return {
      operation,
      right: [...right].map((answer) => this.#answers.at(answer)),
      operations: this.#operations,
    };
  }
}

/** Values with a number each, the same for those that hold the same. */
class Numbered<T> {
  readonly #numbers = new Map<T, number>();
  readonly #ofObjects = new Map<string, number>();
  readonly #values: T[] = [];

  of(value: T): number {
    const isObject = typeof value === "object" && value !== null;
    return isObject
      ? this.#number(this.#ofObjects, keyText(value), value)
      : this.#number(this.#numbers, value, value);
  }

  #number<K>(numbers: Map<K, number>, key: K, value: T): number {
    let number = numbers.get(key);
    if (number === undefined) {
      number = this.#values.push(value) - 1;
      numbers.set(key, number);
    }
    return number;
  }

  at(number: number): T {
    return this.#values[number]!;
  }
}
