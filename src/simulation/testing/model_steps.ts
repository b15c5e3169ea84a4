// Applies a model's operations for the linearizability search, and caches the results.

import { InvalidOptionError } from "../../actors/mod.ts";
import type { Operation } from "./history.ts";
import { applyOperation, type Model, type Outcome, toCanonicalString } from "./model.ts";
import { dependsOnOrder, refuseHiddenState, ValueWriter } from "./model_states.ts";

/** The remaining work that the search may do, shared by all keys. */
export interface Budget {
  /** The remaining search steps. One trial tries to append one operation to a candidate order. */
  trials: number;
}

/**
 * The cost of a model state that is an object: `trials` search steps for storing the state, and one
 * more for every `charsPerTrial` characters of its serialized form. These costs let the `trials`
 * option limit time and memory for every model.
 */
const OBJECT_STATE_COST = { trials: 2, charsPerTrial: 4 } as const;

/** Beyond this number, steps to a primitive state are not cached, because they cost no trials. */
const MAX_CACHED_STEPS = 250_000;

/** Ends a search that ignores the order of keys, because the model has depended on that order. */
export class OrderMatters extends Error {}

/** A call and its reply, as interned IDs. */
export interface InternedOperation {
  /** Equal calls have equal IDs. */
  readonly call: number;
  /** Undefined if no reply arrived. */
  readonly answer: number | undefined;
}

/** The cached result of applying one call to one model state. */
export interface ModelTransition {
  readonly state: number;
  /** Interned ID of the expected reply, or undefined if any reply is valid. */
  readonly answer: number | undefined;
}

/** Returns whether the model's reply explains a recorded one. Either can be absent. */
export function fits(expected: number | undefined, recorded: number | undefined): boolean {
  return recorded === undefined || expected === undefined || expected === recorded;
}

/** A model whose states, calls and replies are interned IDs. */
export class ModelSteps<State> {
  readonly initial: number;
  readonly #model: Model<State>;
  readonly #budget: Budget;
  readonly #ignoresOrder: boolean;
  readonly #writer: ValueWriter;
  readonly #states: Interner<State>;
  readonly #answers = new Interner<unknown>(toCanonicalString);
  readonly #calls = new Interner<readonly [name: string, ...args: unknown[]]>(
    new ValueWriter(false).write,
  );
  /** Cached by call and then by state, because there are few calls and many states. */
  readonly #steps: Map<number, ModelTransition>[] = [];
  #cachedSteps = 0;

  /** @param ignoresOrder whether states count as equal if only the order of their keys differs */
  constructor(model: Model<State>, budget: Budget, ignoresOrder: boolean) {
    this.#model = model;
    this.#budget = budget;
    this.#ignoresOrder = ignoresOrder;
    this.#writer = new ValueWriter(ignoresOrder, refuseHiddenState);
    this.#states = new Interner<State>(this.#writer.write);
    this.initial = this.#states.of(model.initial);
  }

  /** Whether a state had several keys, so that ignoring their order could merge states. */
  get hasSeenOrder(): boolean {
    return this.#writer.hasSeenOrder;
  }

  intern({ name, args, end, answer }: Operation): InternedOperation {
    return {
      call: this.#calls.of([name, ...args]),
      answer: end === Infinity ? undefined : this.#answers.of(answer),
    };
  }

  answerAt(answer: number): unknown {
    return this.#answers.at(answer);
  }

  /** Returns the model's distinct replies to a call, in the states whose steps are cached. */
  answersTo(operation: Operation): unknown[] {
    const steps = [...this.#steps[this.intern(operation).call] ?? []].sort(([a], [b]) => a - b);
    const answers = new Set(steps.flatMap(([, { answer }]) => answer ?? []));
    return [...answers].map((answer) => this.#answers.at(answer));
  }

  step(state: number, call: number): ModelTransition {
    const steps = this.#steps[call] ??= new Map();
    const cached = steps.get(state);
    if (cached !== undefined) return cached;
    const step = this.#computeStep(state, call);
    const isObject = this.#states.textAt(step.state) !== undefined;
    if (isObject || this.#cachedSteps++ < MAX_CACHED_STEPS) steps.set(state, step);
    return step;
  }

  /**
   * Applies `order` to the model's real states without the cache, and throws unless that explains
   * every reply.
   */
  confirm(order: readonly InternedOperation[]): void {
    let state = this.#model.initial;
    for (const { call, answer } of order) {
      const outcome = this.#apply(state, call);
      state = outcome.state;
      if (fits(this.#answerOf(outcome), answer)) continue;
      if (this.#ignoresOrder) throw new OrderMatters();
      throw this.#createError(
        call,
        "gave different answers for equal states. It must depend only on its arguments and on the " +
          "public content of its state.",
      );
    }
  }

  #computeStep(state: number, call: number): ModelTransition {
    const before = this.#states.at(state);
    const outcome = this.#apply(before, call);
    if (this.#states.hasChanged(state)) {
      throw this.#createError(call, "mutates its state. Return a new state instead.");
    }
    const apply = (from: State): Outcome<State> => this.#apply(from, call);
    if (this.#ignoresOrder && dependsOnOrder(apply, before, outcome, this.#writer)) {
      throw new OrderMatters();
    }
    const after = outcome.state === before ? state : this.#states.of(outcome.state);
    const chars = this.#states.textAt(after)?.length;
    const { trials, charsPerTrial } = OBJECT_STATE_COST;
    if (chars !== undefined) this.#budget.trials -= trials + Math.floor(chars / charsPerTrial);
    return { state: after, answer: this.#answerOf(outcome) };
  }

  #apply(state: State, call: number): Outcome<State> {
    const [name, ...args] = this.#calls.at(call);
    return applyOperation(this.#model, state, name, args);
  }

  #answerOf(outcome: Outcome<State>): number | undefined {
    return "answer" in outcome ? this.#answers.of(outcome.answer) : undefined;
  }

  #createError(call: number, mistake: string): InvalidOptionError {
    return new InvalidOptionError("model", this.#model, "", {
      message: `The model's "${this.#calls.at(call)[0]}" operation ${mistake}`,
    });
  }
}

/** Interns values: assigns each distinct value an integer ID, comparing objects by their text. */
class Interner<T> {
  readonly #ofPrimitives = new Map<unknown, number>();
  readonly #ofObjects = new Map<unknown, number>();
  readonly #values: T[] = [];
  readonly #texts: (string | undefined)[] = [];
  readonly #toText: (value: T) => string;

  constructor(toText: (value: T) => string) {
    this.#toText = toText;
  }

  /** Returns the ID of `value`, and assigns a new ID if no equal value has been seen. */
  of(value: T): number {
    const text = Object(value) === value ? this.#toText(value) : undefined;
    const numbers = text === undefined ? this.#ofPrimitives : this.#ofObjects;
    let number = numbers.get(text ?? value);
    if (number === undefined) {
      number = this.#values.push(value) - 1;
      this.#texts.push(text);
      numbers.set(text ?? value, number);
    }
    return number;
  }

  at(number: number): T {
    return this.#values[number]!;
  }

  /** Returns undefined for a primitive. */
  textAt(number: number): string | undefined {
    return this.#texts[number];
  }

  /** Returns whether the value with this ID has been mutated since it got the ID. */
  hasChanged(number: number): boolean {
    const text = this.#texts[number];
    return text !== undefined && this.#toText(this.at(number)) !== text;
  }
}
