import assert from "node:assert/strict";
import { test } from "node:test";
import { assertLinearizable, type Model, type Operation, register } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import fc from "../../support/fast_check.ts";
import { explains } from "./every_order.ts";

const op = (name: string, args: unknown[], begin: number, end: number, answer?: unknown) =>
  ({ client: "x", name, args, begin, end, answer }) satisfies Operation;

function judge(operations: readonly Operation[], model: Model<unknown>, trials?: number): string {
  try {
    assertLinearizable(operations, model, trials === undefined ? {} : { trials });
    return "linearizable";
  } catch (error) {
    const { code, message } = error as Error & { code: string };
    return code === "invalid_option" ? message : code;
  }
}

/** `put` moves a key to the end, `take` removes the first key, and `peek` returns the second. */
function lineOf<S>(
  fromKeys: (keys: string[]) => S,
  toKeys: (state: S) => string[],
): Model<unknown> {
  const model: Model<S> = {
    initial: fromKeys([]),
    operations: {
      put: (state, key: string) => ({
        state: fromKeys([...toKeys(state).filter((other) => other !== key), key]),
      }),
      take: (state) => ({ state: fromKeys(toKeys(state).slice(1)), answer: toKeys(state)[0] }),
      peek: (state) => ({ state, answer: toKeys(state)[1] }),
    },
  };
  return model as Model<unknown>;
}

class Line {
  readonly keys: Set<string>;
  constructor(keys: string[]) {
    this.keys = new Set(keys);
  }
}

/** Holds its keys backwards, so that only its class tells it from a `Line`. */
class BackwardLine extends Line {}

class PrivateLine {
  readonly kind = "line";
  readonly #keys: string[];
  constructor(keys: string[]) {
    this.#keys = keys;
  }
  list(): string[] {
    return this.#keys;
  }
}

const REFERENCE = lineOf((keys) => keys, (keys) => keys);

/** Each model behaves like `REFERENCE`. Those with a pattern may be refused with that error. */
const MODELS: Record<string, [() => Model<unknown>, RegExp?]> = {
  "an ordered map": [
    () => lineOf((keys) => new Map(keys.map((key) => [key, 1])), (map) => [...map.keys()]),
  ],
  "an ordered set": [() => lineOf((keys) => new Set(keys), (set) => [...set])],
  "an object's keys": [
    () => lineOf((keys) => Object.fromEntries(keys.map((key) => [key, 1])), Object.keys),
  ],
  "instances of two classes": [() =>
    lineOf(
      (keys) => keys[0] === "b" ? new BackwardLine(keys.toReversed()) : new Line(keys),
      (line) => line instanceof BackwardLine ? [...line.keys].reverse() : [...line.keys],
    )],
  "private fields": [
    () => lineOf((keys) => new PrivateLine(keys), (line) => line.list()),
    /private content of PrivateLine/,
  ],
  "a closure": [
    () => lineOf((keys) => ({ list: () => keys }), (line) => line.list()),
    /a function/,
  ],
  "a mutation before a shallow copy": [() => {
    const { initial, operations } = lineOf((keys) => ({ keys }), ({ keys }) => keys);
    const take = (state: { keys: string[] }) => ({
      answer: state.keys.shift(),
      state: { ...state },
    });
    return { initial, operations: { ...operations, take } } as Model<unknown>;
  }, /"take" operation mutates/],
};

/** Returns a history in which the calls took effect in order, except that one reply may be wrong. */
const histories = fc.tuple(
  fc.array(
    fc.record({
      name: fc.constantFrom("put", "put", "take", "peek"),
      key: fc.constantFrom("a", "b", "c"),
      early: fc.nat(3),
      late: fc.option(fc.nat(3), { nil: Infinity, freq: 4 }),
      isDropped: fc.boolean(),
    }),
    { minLength: 4, maxLength: 7 },
  ),
  fc.nat(6),
).map(([calls, wrong]) => {
  let state = REFERENCE.initial;
  return calls.map(({ name, key, early, late, isDropped }, i) => {
    const outcome = REFERENCE.operations[name]!(state, key as never);
    if (late < Infinity || !isDropped) state = outcome.state;
    const answer = i === wrong || i === calls.length - 1 && isDropped ? key : outcome.answer;
    return op(name, name === "put" ? [key] : [], i - early, i + late, answer);
  });
});

for (const [name, [createModel, refusal]] of Object.entries(MODELS)) {
  test(`assertLinearizable() agrees with a brute-force search for a model with ${name}`, async () => {
    const verdicts = new Set<string>();
    await fc.assert(
      fc.property(histories, (operations) => {
        const expected = explains(operations, REFERENCE) ? "linearizable" : "not_linearizable";
        verdicts.add(expected);
        const found = judge(operations, createModel());
        if (!refusal?.test(found)) assert.equal(found, expected);
      }),
      { numRuns: costly.rounds(1_500) },
    );
    assert.equal(verdicts.size, 2);
  });
}

/** Overlapping writes of different keys, which leave the keys of a map in every order. */
const putsOf = (keys: string) => [...keys].map((key) => op("put", [key], 0, 1));

costly.test("assertLinearizable() merges the orders of a map only if no operation reads them", () => {
  const model: Model<Set<string>> = {
    initial: new Set(),
    operations: {
      put: (keys, key: string) => ({ state: new Set([...keys, key]) }),
      size: (keys) => ({ state: keys, answer: keys.size }),
      middle: (keys) => ({ state: keys, answer: [...keys][(keys.size - 1) / 2] }),
    },
  };
  const check = (keys: string, name: string, answer: unknown) =>
    judge([...putsOf(keys), op(name, [], 2, 3, answer)], model as Model<unknown>, 200_000);
  assert.equal(check("abcdefghi", "size", 8), "not_linearizable");
  for (const key of "abcdefg") assert.equal(check("abcdefg", "middle", key), "linearizable");
});

test("assertLinearizable() confirms a pass on the model's real states", () => {
  const hidden = new WeakMap<object, number>();
  const write = (_state: object, value: number) => {
    const state = {};
    hidden.set(state, value);
    return { state };
  };
  const read = (state: object) => ({ state, answer: hidden.get(state) });
  const model = { initial: {}, operations: { write, read } } as Model<unknown>;
  const lostWrite = [op("write", [1], 0, 1), op("read", [], 2, 3, undefined)];
  assert.match(judge(lostWrite, model), /"read" operation gave different answers for equal states/);
});

test("assertLinearizable() explains a model that throws", () => {
  const model = { initial: 0, operations: { take: () => assert.fail("it is held") } };
  assert.match(
    judge([op("take", [], 0, 1)], model),
    /"take" operation threw in the state 0: it is held/,
  );
});

test("assertLinearizable() finds a stale read among writes without a reply", () => {
  const history: Operation[] = [];
  let now = 0;
  for (let value = 1; value <= 20; value++) {
    history.push(op("write", [-value], now++, Infinity), op("write", [value], now++, now++));
  }
  history.push(op("read", [], now++, now++, 19));
  assert.equal(judge(history, register(0) as Model<unknown>, 20_000), "not_linearizable");
});
