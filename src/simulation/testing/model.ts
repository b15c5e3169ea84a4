// Sequential models for linearizability checks, and helpers that compare their values.

import { inspect } from "node:util";
import { isRef } from "../../actors/refs/make_ref.ts";
import { InvalidOptionError, show } from "../../actors/mod.ts";
import { errorMessage } from "../../actors/util/is_error.ts";

/** The result of applying one operation to a model's state. */
export interface Outcome<State> {
  /**
   * The state after the operation. To change the state, return a new value instead of mutating it.
   */
  readonly state: State;
  /** The expected reply. If omitted, any reply is accepted. */
  readonly answer?: unknown;
}

/**
 * A sequential specification for {@linkcode assertLinearizable}: an initial state and a pure
 * function for each operation. States and replies are compared by value, so a state must not contain
 * functions or private fields. An operation may depend on the order of a map, a set or an object's
 * keys. It must not throw, because it is also applied in orders that did not happen.
 *
 * @example
 * ```ts
 * import type { Model } from "troupe/testing";
 * const lock: Model<string | undefined> = {
 *   initial: undefined,
 *   operations: {
 *     take: (owner, who: string) => ({ state: owner ?? who, answer: owner === undefined }),
 *     free: () => ({ state: undefined }),
 *   },
 * };
 * ```
 */
export interface Model<State> {
  /** The state before the first operation. */
  readonly initial: State;
  /** A pure function for each method, which receives the current state and the call's arguments. */
  readonly operations: Readonly<
    Record<string, (state: State, ...args: never[]) => Outcome<State>>
  >;
  /**
   * Returns the key of an operation, given its arguments. Operations with different keys are
   * checked independently, and each key starts from the initial state.
   */
  key?(...args: readonly unknown[]): unknown;
}

/** @throws InvalidOptionError if the model has no such operation, or it throws or returns no outcome */
export function applyOperation<State>(
  { operations }: Model<State>,
  state: State,
  name: string,
  args: readonly unknown[],
): Outcome<State> {
  if (!Object.hasOwn(operations, name)) {
    const known = Object.keys(operations).join(", ");
    throw new InvalidOptionError(
      "operation",
      name,
      `an operation that the model defines: ${known}`,
    );
  }
  let outcome: unknown;
  try {
    outcome = operations[name]!(state, ...args as never[]);
  } catch (cause) {
    const error = new InvalidOptionError("model", name, "", {
      message: `The model's "${name}" operation threw in the state ${show(state)}: ` +
        errorMessage(cause),
      hint: "The check also tries orders that did not happen. To rule out an operation in a " +
        "state, return an answer that the real operation never gives.",
    });
    throw Object.assign(error, { cause });
  }
  if (isOutcome(outcome)) return outcome as Outcome<State>;
  const isAsync = outcome instanceof Promise;
  if (outcome instanceof Promise) outcome.catch(() => {});
  throw new InvalidOptionError("model", outcome, "{ state, answer }", {
    message: `The model's "${name}" operation returned ${isAsync ? "a promise" : show(outcome)}`,
    hint: "Return { state, answer } synchronously, or { state } to accept any reply.",
  });
}

/** Rejects other keys, because a misspelled `answer` would accept every reply. */
function isOutcome(value: unknown): boolean {
  if (typeof value !== "object" || value === null || !("state" in value)) return false;
  for (const key in value) if (key !== "state" && key !== "answer") return false;
  return true;
}

/**
 * Returns a model of a counter that starts at `initial` (default: 0). `add(by = 1)` returns the new
 * value, and `read()` returns the current value.
 */
export function counter(initial = 0): Model<number> {
  return {
    initial,
    operations: {
      add: (n, by = 1) => ({ state: n + by, answer: n + by }),
      read: (n) => ({ state: n, answer: n }),
    },
  };
}

/**
 * Returns a model of a single value with `read()`, `write(value)` and `compareAndSet(from, to)`.
 * `compareAndSet` returns whether the value was equal to `from`.
 */
export function register<T>(initial?: T): Model<T | undefined> {
  return {
    initial,
    operations: {
      read: (value) => ({ state: value, answer: value }),
      write: (_value, next: T) => ({ state: next }),
      compareAndSet: (value, from: T, to: T) => {
        const is = toCanonicalString(value) === toCanonicalString(from);
        return { state: is ? to : value, answer: is };
      },
    },
  };
}

/**
 * Returns a model of a FIFO queue with `enqueue(value)` and `dequeue()`. `dequeue` returns
 * `undefined` if the queue is empty.
 */
export function queue<T>(initial: readonly T[] = []): Model<readonly T[]> {
  return {
    initial,
    operations: {
      // The checker keeps every state. Unlike a spread, `concat()` allocates no spare capacity.
      enqueue: (values, value: T) => ({ state: values.concat([value]) }),
      dequeue: (values) => ({
        state: values.length === 0 ? values : values.slice(1),
        answer: values[0],
      }),
    },
  };
}

/**
 * Returns a model of a set with `add(value)`, `delete(value)` and `has(value)`. `delete` and `has`
 * return whether the value was in the set.
 */
export function set(): Model<boolean> {
  return {
    initial: false,
    operations: {
      add: () => ({ state: true }),
      delete: (isPresent) => ({ state: false, answer: isPresent }),
      has: (isPresent) => ({ state: isPresent, answer: isPresent }),
    },
    key: (value) => value,
  };
}

/**
 * Returns a model with one independent instance of the given model per key. The key is the first
 * argument of each operation, such as `"apples"` in `write("apples", 3)`. Checking keys separately
 * is much faster for long histories.
 */
export function keyed<State>({ initial, operations, key: innerKey }: Model<State>): Model<State> {
  const inner = Object.entries(operations).map(([name, operation]) =>
    [name, (state: State, _key: never, ...args: never[]) => operation(state, ...args)] as const
  );
  return {
    initial,
    operations: Object.fromEntries(inner),
    // If the inner model has its own keys, as `set()` does, combine them with the outer key.
    key: (key, ...args) => innerKey === undefined ? key : [key, innerKey(...args)],
  };
}

/** Formats `value` for messages in JavaScript syntax, on one line and without truncation. */
export function formatValue(value: unknown): string {
  return inspect(value, {
    depth: Infinity,
    maxArrayLength: Infinity,
    maxStringLength: Infinity,
    breakLength: Infinity,
    sorted: true,
  });
}

/**
 * Copies `value` the way a message would: class instances become plain objects and a Buffer becomes
 * a Uint8Array. Refs and functions are kept unchanged.
 */
export function cloneAsMessage<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (isRef(value)) return value;
  try {
    return structuredClone(value);
  } catch {
    if (Array.isArray(value)) return value.map(cloneAsMessage) as T;
    if (Object.getPrototypeOf(value) !== Object.prototype) return value;
    return Object.fromEntries(
      Object.entries(value).map(([key, part]) => [key, cloneAsMessage(part)]),
    ) as T;
  }
}

/**
 * Returns a canonical string for comparing values. Two values get the same string exactly if they
 * are equal after being sent as messages, regardless of key order.
 */
export function toCanonicalString(value: unknown): string {
  // Fast path for the most common types, for which `inspect` is ten times slower.
  if (typeof value === "number") return String(value);
  if (typeof value === "string") return JSON.stringify(value);
  if (Array.isArray(value)) {
    return hasOnlyFiniteNumbers(value)
      ? JSON.stringify(value)
      : `[${Array.from(value, toCanonicalString).join()}]`;
  }
  return formatValue(cloneAsMessage(value));
}

/** Returns whether every item is a finite number. Returns `false` for a sparse array. */
export function hasOnlyFiniteNumbers(items: readonly unknown[]): boolean {
  for (const item of items) if (!Number.isFinite(item)) return false;
  return true;
}
