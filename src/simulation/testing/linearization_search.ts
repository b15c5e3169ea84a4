// Searches for an order of operations that explains all replies of a history.

import type { Operation } from "./history.ts";
import { type Model, toCanonicalString } from "./model.ts";
import {
  type Budget,
  fits,
  type InternedOperation,
  ModelSteps,
  OrderMatters,
} from "./model_steps.ts";

/** The reason why a history is not linearizable. */
export interface Violation {
  /** The first operation whose reply is inconsistent with the earlier replies. */
  readonly operation: Operation;
  /** The replies that would have been right for the operation, according to the model. */
  readonly right: readonly unknown[];
  /** All operations that have the same key as `operation`. */
  readonly operations: readonly Operation[];
}

/**
 * Searches for an order of the operations that explains all replies, in which each operation takes
 * effect between its start and its end. Returns undefined if such an order exists, a violation if
 * none exists, or `budget` if the budget runs out first.
 *
 * This is Wing and Gong's search with Lowe's improvements: an operation is linearized only when a
 * reply requires it ("just in time"), no combination of state and operations is visited twice, and
 * each key is checked separately.
 */
export function findViolation<State>(
  operations: readonly Operation[],
  model: Model<State>,
  budget: Budget,
): Violation | Budget | undefined {
  const exactUntil = budget.trials * (1 - EXACT_SHARE);
  // Alternate among the undecided keys. Otherwise, one expensive key could use up the budget and
  // hide a violation in another key.
  let undecided: { readonly part: Operation[]; search?: KeySearch<State> }[] = splitByKey(
    operations,
    model,
  )
    .map((part) => ({ part }));
  while (undecided.length > 0) {
    const next: typeof undecided = [];
    for (const { part, search = new KeySearch(part, model, budget) } of undecided) {
      const found = search.runRound();
      if (found === undefined) continue;
      if (found !== budget || budget.trials <= 0) return found;
      if (budget.trials < exactUntil) search.ignoreOrder();
      next.push({ part, search });
    }
    undecided = next;
  }
  return undefined;
}

export function splitByKey<State>(
  operations: readonly Operation[],
  model: Model<State>,
): Operation[][] {
  const parts = Map.groupBy(
    operations,
    ({ args }) => model.key === undefined ? "" : toCanonicalString(model.key(...args)),
  );
  return [...parts.values()];
}

/** The share of the budget that is spent before the order of a state's keys is ignored. */
const EXACT_SHARE = 0.05;

/**
 * Decides the history of one key. It compares states exactly at first. A map of several keys then
 * has many orders, so a long search merges them, for as long as no operation depends on the order.
 */
class KeySearch<State> {
  readonly #operations: readonly Operation[];
  readonly #model: Model<State>;
  readonly #budget: Budget;
  readonly #exact: LinearizationSearch<State>;
  #current: LinearizationSearch<State>;
  #hasIgnoredOrder = false;

  constructor(operations: readonly Operation[], model: Model<State>, budget: Budget) {
    this.#operations = operations;
    this.#model = model;
    this.#budget = budget;
    this.#current = this.#exact = new LinearizationSearch(operations, model, budget, false);
  }

  ignoreOrder(): void {
    if (this.#hasIgnoredOrder || !this.#exact.steps.hasSeenOrder) return;
    this.#hasIgnoredOrder = true;
    this.#current = new LinearizationSearch(this.#operations, this.#model, this.#budget, true);
  }

  /** Returns the budget if the history is still undecided. */
  runRound(): Violation | Budget | undefined {
    const budget = this.#budget;
    const ignoresOrder = this.#current !== this.#exact;
    try {
      const found = this.#current.run(TRIALS_PER_ROUND);
      if (found === undefined || found === budget) return found;
      return findEarliestViolation(
        this.#operations,
        (operations) => new LinearizationSearch(operations, this.#model, budget, ignoresOrder),
        found as Violation,
        budget,
      );
    } catch (error) {
      if (!(error instanceof OrderMatters)) throw error;
      this.#current = this.#exact;
      return budget;
    }
  }
}

/** A node's key grows with the operations in flight, so its length counts against the budget. */
const KEY_CHARS_PER_TRIAL = 16;

/** An attempt to append an operation is much cheaper than a new object state. */
const ATTEMPT_COST = 1 / 8;

/** The search steps spent on one key before the search moves on to the next key. */
const TRIALS_PER_ROUND = 1_000;

/**
 * Finds the first reply at which the history stops being linearizable, by a search over
 * prefixes of the history. A search of the whole history is not precise enough: it also sees later
 * replies, so a wrong later reply can make it blame a correct earlier one.
 */
function findEarliestViolation<State>(
  operations: readonly Operation[],
  createSearch: (operations: readonly Operation[]) => LinearizationSearch<State>,
  found: Violation,
  budget: Budget,
): Violation {
  const answered = operations.filter(({ end }) => end < Infinity).sort((a, b) => a.end - b.end);
  // An order explains all replies before the blamed one, and the wrong reply usually follows soon.
  let [low, high] = [
    answered.findIndex(({ end }) => end >= found.operation.end),
    answered.length - 1,
  ];
  for (let stride = 1; low < high; stride *= 2) {
    const middle = Math.min(low + stride - 1, (low + high) >> 1);
    const sooner = createSearch(historyPrefix(middle, answered, operations)).run();
    if (sooner === budget) return { ...found, operations };
    if (sooner === undefined) low = middle + 1;
    else [high, found] = [middle, sooner as Violation];
  }
  const operation = answered[high]!;
  if (found.operation === operation) return { ...found, operations };
  // The reply of `operation` is the first that makes the history non-linearizable, but the search
  // reported an earlier operation. Find out which replies `operation` could have had, by
  // substituting each candidate and searching again.
  const prefix = historyPrefix(high, answered, operations);
  const search = createSearch(prefix);
  search.run();
  const right = search.steps.answersTo(operation).slice(0, MAX_ALTERNATIVE_REPLIES).filter(
    (answer) => {
      const instead = prefix.map((one) => one === operation ? { ...one, answer } : one);
      return createSearch(instead).run() === undefined;
    },
  );
  return { operation, right, operations };
}

/** The most replies that are tested when the error message suggests a valid reply. */
const MAX_ALTERNATIVE_REPLIES = 20;

/**
 * Returns the history as it stood when a given reply arrived. Operations that finished later are
 * treated as pending.
 *
 * @param index the position in `answered` of the operation that got that reply
 * @param answered the operations that got a reply, in the order of their replies
 */
export function historyPrefix(
  index: number,
  answered: readonly Operation[],
  operations: readonly Operation[],
): Operation[] {
  const later = new Set(answered.slice(index + 1));
  return operations.filter(({ begin }) => begin <= answered[index]!.end).map((operation) =>
    later.has(operation) ? { ...operation, end: Infinity, answer: undefined } : operation
  );
}

/** An operation that has started but whose reply has not arrived yet. */
interface InFlightOperation extends InternedOperation {
  readonly operation: Operation;
  /** The operation's bit in `PartialLinearization.taken`, unique among the operations in flight. */
  readonly bit: bigint;
}

/** `due` is the operation that gets the reply, and so must have taken effect by this moment. */
interface ReplyArrival {
  readonly due: InFlightOperation;
  /** The operations that have started and will get a reply, sorted by reply time, latest first. */
  readonly open: readonly InFlightOperation[];
  /** The number of operations that have started and will get no reply. */
  readonly lost: number;
}

/** An order of operations, as a list that starts with the last one. */
interface Order {
  readonly last: InternedOperation;
  readonly before: Order | undefined;
}

/**
 * A search node: a sequential order of some of the operations. The order is consistent with every
 * reply that arrived before the reply with index `at`.
 */
interface PartialLinearization {
  /** Index of the next reply arrival to explain. */
  readonly at: number;
  /** Bit set of the operations in flight that have already taken effect. */
  readonly taken: bigint;
  readonly state: number;
  /** The number of operations without a reply that have taken effect. */
  readonly guesses: number;
  readonly order: Order | undefined;
  /** The state before the last operation, if that operation got no reply. */
  readonly beforeGuess: number | undefined;
  /** Whether this node stands for the orders that continue with an operation without a reply. */
  readonly isGuessing: boolean;
}

/** An order that uses an operation without a reply counts as this many replies behind. */
const GUESS_PENALTY = 16;

/**
 * The trials that an order reserves while it waits, if it ends with an operation without a reply.
 * The subsets of those operations would otherwise fill the heap before the budget is spent.
 */
const WAITING_GUESS_COST = 2;

/**
 * Yields the order that is furthest ahead, and the newest among equals. A plain stack would try
 * every subset of the operations without a reply before it revises the previous choice.
 */
class PendingOrders {
  readonly #byRank = new Map<number, PartialLinearization[]>();
  #best = -Infinity;
  readonly #budget: Budget;
  size = 0;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  push(order: PartialLinearization): void {
    if (order.beforeGuess !== undefined) this.#budget.trials -= WAITING_GUESS_COST;
    const rank = order.at - GUESS_PENALTY * (order.guesses + (order.isGuessing ? 1 : 0));
    this.#byRank.getOrInsert(rank, []).push(order);
    this.#best = Math.max(this.#best, rank);
    this.size++;
  }

  pop(): PartialLinearization {
    while (!this.#byRank.get(this.#best)?.length) this.#best--;
    this.size--;
    const order = this.#byRank.get(this.#best)!.pop()!;
    if (order.beforeGuess !== undefined) this.#budget.trials += WAITING_GUESS_COST;
    return order;
  }

  /** Returns the reserved trials to the budget. */
  clear(): void {
    while (this.size > 0) this.pop();
  }
}

export class LinearizationSearch<State> {
  readonly steps: ModelSteps<State>;
  readonly #budget: Budget;
  readonly #operations: readonly Operation[];
  readonly #arrivals: readonly ReplyArrival[];
  /** The operations without a reply, in the order of their starts. */
  readonly #lost: readonly InFlightOperation[];
  /** The keys of the nodes queued so far, by next reply, so that no node is visited twice. */
  readonly #seen: Set<number | string>[] = [];
  /** The number of possible values of `PartialLinearization.taken`. */
  readonly #takenValues: number;
  /** The partial orders that remain to be extended. */
  readonly #pending: PendingOrders;
  /** The most replies that an order has explained so far. */
  #furthest = -1;
  /** The states of the orders that explain that many replies. */
  readonly #furthestStates = new Set<number>();

  constructor(
    operations: readonly Operation[],
    model: Model<State>,
    budget: Budget,
    ignoresOrder: boolean,
  ) {
    this.#budget = budget;
    this.#pending = new PendingOrders(budget);
    this.steps = new ModelSteps(model, budget, ignoresOrder);
    this.#operations = operations.toSorted((a, b) => a.begin - b.begin);
    this.#arrivals = this.#arrivalsOf(this.#operations);
    const bits = this.#arrivals.reduce((max, { open }) => Math.max(max, open.length), 0);
    this.#lost = this.#operations.filter(({ end }) => end === Infinity)
      .map((operation, i) => this.#toInFlight(operation, 1n << BigInt(bits + i)));
    this.#takenValues = 2 ** (bits + this.#lost.length);
    this.#pending.push({
      at: 0,
      taken: 0n,
      state: this.steps.initial,
      guesses: 0,
      order: undefined,
      beforeGuess: undefined,
      isGuessing: false,
    });
  }

  /**
   * Searches for up to `trials` steps. Returns undefined if the history is linearizable, or a
   * violation if it is not. Returns the budget if undecided, and can then be called again to
   * continue.
   */
  run(trials: number = Infinity): Violation | Budget | undefined {
    const floor = trials < this.#budget.trials ? this.#budget.trials - trials : 0;
    while (this.#pending.size > 0) {
      if (this.#budget.trials <= floor) return this.#budget;
      const node = this.#pending.pop();
      if (node.isGuessing) {
        this.#queueGuesses(node);
        continue;
      }
      const progress = this.#skipExplainedReplies(node);
      if (progress.at === this.#arrivals.length) {
        this.#pending.clear();
        return void this.#confirm(progress.order);
      }
      this.#recordProgress(progress);
      this.#queueSuccessors(progress);
    }
    return this.#violation();
  }

  #recordProgress({ at, state }: PartialLinearization): void {
    if (at < this.#furthest) return;
    if (at > this.#furthest) this.#furthestStates.clear();
    this.#furthest = at;
    this.#furthestStates.add(state);
  }

  #confirm(order: Order | undefined): void {
    const operations: InternedOperation[] = [];
    for (let rest = order; rest !== undefined; rest = rest.before) operations.push(rest.last);
    this.steps.confirm(operations.reverse());
  }

  /** Advances past the replies of operations that have already taken effect. */
  #skipExplainedReplies(node: PartialLinearization): PartialLinearization {
    let { at, taken } = node;
    for (; at < this.#arrivals.length; at++) {
      const { bit } = this.#arrivals[at]!.due;
      if ((taken & bit) === 0n) break;
      taken &= ~bit;
    }
    return at === node.at ? node : { ...node, at, taken };
  }

  /**
   * Queues the new partial orders that result from applying one more operation in flight. The
   * operation with the earliest reply comes last, so that it is explored first. Operations without a
   * reply stay in flight forever and are rarely needed, so one node stands for all of them at first.
   */
  #queueSuccessors(node: PartialLinearization): void {
    const { open, lost } = this.#arrivals[node.at]!;
    if (lost > node.guesses) this.#pending.push({ ...node, isGuessing: true });
    for (const next of open) if ((node.taken & next.bit) === 0n) this.#append(node, next);
  }

  /** Tries each operation without a reply, but only one of several identical calls. */
  #queueGuesses(node: PartialLinearization): void {
    const triedCalls = new Set<number>();
    for (const next of this.#lost.slice(0, this.#arrivals[node.at]!.lost)) {
      if ((node.taken & next.bit) !== 0n || triedCalls.has(next.call)) continue;
      triedCalls.add(next.call);
      this.#append(node, next);
    }
  }

  /** Queues `node` followed by `next`, unless that order is wrong, needless or known. */
  #append(node: PartialLinearization, next: InFlightOperation): void {
    const { at, state, guesses, beforeGuess } = node;
    const isGuess = next.answer === undefined;
    this.#budget.trials -= ATTEMPT_COST;
    const step = this.steps.step(state, next.call);
    if (isGuess ? step.state === state : !fits(step.answer, next.answer)) return;
    if (beforeGuess !== undefined) {
      // If this operation has the same result without the guess, the order without the guess is
      // queued too, and can still use the guessed operation later.
      const without = this.steps.step(beforeGuess, next.call);
      if (without.state === step.state && fits(without.answer, next.answer)) return;
    }
    const taken = node.taken | next.bit;
    const seen = this.#seen[at] ??= new Set();
    const key = this.#keyOf(taken, step.state);
    if (seen.has(key)) return;
    seen.add(key);
    if (typeof key === "string") this.#budget.trials -= key.length / KEY_CHARS_PER_TRIAL;
    this.#pending.push({
      at,
      taken,
      state: step.state,
      guesses: isGuess ? guesses + 1 : guesses,
      order: { last: next, before: node.order },
      beforeGuess: isGuess ? state : undefined,
      isGuessing: false,
    });
  }

  /** A string only if no safe integer can hold the key, because small integers hash faster. */
  #keyOf(taken: bigint, state: number): number | string {
    const key = state * this.#takenValues + Number(taken);
    return Number.isSafeInteger(key) ? key : `${taken.toString(32)} ${state}`;
  }

  #toInFlight(operation: Operation, bit: bigint): InFlightOperation {
    return { operation, bit, ...this.steps.intern(operation) };
  }

  /** Lists the replies in order of arrival, each with the operations that were then in flight. */
  #arrivalsOf(operations: readonly Operation[]): ReplyArrival[] {
    const arrivals: ReplyArrival[] = [];
    const free: bigint[] = [];
    let open: InFlightOperation[] = [];
    let [begun, lost] = [0, 0];
    const answered = operations.filter(({ end }) => end < Infinity).sort((a, b) => a.end - b.end);
    for (const operation of answered) {
      for (; (operations[begun]?.begin ?? Infinity) <= operation.end; begun++) {
        const next = operations[begun]!;
        if (next.end === Infinity) lost++;
        else open.push(this.#toInFlight(next, free.pop() ?? 1n << BigInt(open.length)));
      }
      open.sort((a, b) => b.operation.end - a.operation.end);
      const due = open.find((one) => one.operation === operation)!;
      arrivals.push({ due, open, lost });
      open = open.filter((one) => one !== due);
      free.push(due.bit);
    }
    return arrivals;
  }

  /** Reports the first reply that no order explains, and the valid alternatives. */
  #violation(): Violation {
    const { operation, call } = this.#arrivals[this.#furthest]!.due;
    const states = [...this.#furthestStates];
    const right = new Set(states.map((state) => this.steps.step(state, call).answer!));
    return {
      operation,
      right: [...right].map((answer) => this.steps.answerAt(answer)),
      operations: this.#operations,
    };
  }
}
