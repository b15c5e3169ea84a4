import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  findViolation,
  type Violation,
} from "../../../src/simulation/testing/linearization_search.ts";
import { costly } from "../../support/costly.ts";
import fc from "../../support/fast_check.ts";
import type { Model, Operation } from "../../../src/testing.ts";
import {
  assertLinearizable,
  counter,
  HistoryTooHardError,
  keyed,
  NotLinearizableError,
  queue,
  register,
  set,
} from "../../../src/testing.ts";
import { explains } from "./every_order.ts";

/** As `op("Ada", "read", [], 0, 2, 1)`; without an answer where it has no end. */
const op = (
  client: string,
  name: string,
  args: unknown[],
  begin: number,
  end = Infinity,
  answer?: unknown,
): Operation => ({ client, name, args, begin, end, answer });

function isLinearizable<S>(operations: readonly Operation[], model: Model<S>): boolean {
  try {
    assertLinearizable(operations, model);
    return true;
  } catch (error) {
    if (error instanceof NotLinearizableError) return false;
    throw error;
  }
}

const small = fc.integer({ min: 0, max: 2 });

/** Operations of one model, with answers that are right now and then. */
const MODELS = {
  counter: {
    model: counter(),
    calls: fc.oneof(
      fc.record({ name: fc.constant("add"), args: fc.tuple(fc.constant(1)), answer: small }),
      fc.record({ name: fc.constant("read"), args: fc.constant([]), answer: small }),
    ),
  },
  register: {
    model: register(0),
    calls: fc.oneof(
      fc.record({
        name: fc.constant("write"),
        args: fc.tuple(small),
        answer: fc.constant(undefined),
      }),
      fc.record({ name: fc.constant("read"), args: fc.constant([]), answer: small }),
      fc.record({
        name: fc.constant("compareAndSet"),
        args: fc.tuple(small, small),
        answer: fc.boolean(),
      }),
    ),
  },
  queue: {
    model: queue<number>(),
    calls: fc.oneof(
      fc.record({
        name: fc.constant("enqueue"),
        args: fc.tuple(small),
        answer: fc.constant(undefined),
      }),
      fc.record({
        name: fc.constant("dequeue"),
        args: fc.constant([]),
        answer: fc.option(small, { nil: undefined }),
      }),
    ),
  },
  set: {
    model: set(),
    calls: fc.oneof(
      fc.record({ name: fc.constant("add"), args: fc.tuple(small), answer: fc.constant(null) }),
      fc.record({
        name: fc.constantFrom("has", "delete"),
        args: fc.tuple(small),
        answer: fc.boolean(),
      }),
    ),
  },
};

describe("assertLinearizable()", () => {
  for (const [name, { model, calls }] of Object.entries(MODELS)) {
    it(`agrees with a brute-force search for histories of a ${name}`, async () => {
      const histories = fc.array(
        fc.record({
          call: calls,
          begin: fc.integer({ min: 0, max: 9 }),
          length: fc.option(fc.integer({ min: 0, max: 5 }), { nil: Infinity, freq: 5 }),
        }),
        { maxLength: 5 },
      );
      const seen = { yes: 0, no: 0 };
      await fc.assert(
        fc.property(histories, (drawn) => {
          const operations = drawn.map(({ call, begin, length }) =>
            op("x", call.name, [...call.args], begin, begin + length, call.answer)
          );
          const right = explains(operations, model as Model<unknown>);
          seen[right ? "yes" : "no"]++;
          return isLinearizable(operations, model as Model<unknown>) === right;
        }),
        { numRuns: 300 },
      );
      assert.ok(seen.yes > 30 && seen.no > 30, JSON.stringify(seen));
    });
  }

  it("draws a timeline for a stale read and shows the expected reply", () => {
    const operations = [
      op("Ada", "write", ["new"], 0, 2),
      op("Bob", "read", [], 1, 3, "new"),
      op("\x1b[31mCy", "read", [], 4, 5, "old"),
      op("Dee", "write", ["x"], 6),
    ];
    const lines = messageOf(() => assertLinearizable(operations, register("old"))).split("\n");
    assert.deepEqual(lines, [
      "The history is not linearizable: no order of the operations explains read() = 'old' from \\x1b[31mCy (expected 'new')",
      "  Ada         write('new')    |-|",
      "  Bob         read() = 'new'   |-|",
      "  \\x1b[31mCy  read() = 'old'      || <--",
    ]);
  });

  it("blames the wrong reply, not a correct reply that came earlier", () => {
    const stale = op("Bob", "read", [], 4, 7, 1);
    const operations = [
      op("Ada", "write", [1], 0, 1),
      op("Ada", "write", [2], 2, 3),
      op("Cy", "read", [], 5, 6, 2),
      stale,
    ];
    assert.throws(() => assertLinearizable(operations, register(0)), { operation: stale });
  });

  it("lets an operation without a reply take effect early, late or never", () => {
    const lost = op("Ada", "write", [1], 0);
    const read = (begin: number, answer: number) => op("Bob", "read", [], begin, begin + 1, answer);
    const judge = (...answers: number[]) =>
      isLinearizable([lost, ...answers.map((answer, i) => read(2 * i, answer))], register(0));
    assert.deepEqual(
      [judge(0, 0), judge(0, 1), judge(1, 1), judge(1, 0)],
      [true, true, true, false],
    );
  });

  costly.test("checks a long history quickly, key by key, if the model has keys", () => {
    const operations = Array.from({ length: 20_000 }, (_, i) => {
      const key = `key ${i % 100}`;
      return i % 200 < 100
        ? op("x", "write", [key, i], i, i + 50)
        : op("x", "read", [key], i, i + 50, i - 100);
    });
    assertLinearizable(operations, keyed(register(0)));
    const stale = [...operations, op("x", "read", ["key 7"], 30_000, 30_001, 1)];
    assert.throws(
      () => assertLinearizable(stale, keyed(register(0))),
      /read\('key 7'\) = 1 from x \(expected 19807\)\n {2}\(185 earlier/,
    );
  });

  it("checks each value separately in a keyed set", () => {
    const judge = (there: boolean) =>
      isLinearizable(
        [op("x", "add", ["fruit", "apple"], 0, 1), op("x", "has", ["fruit", "pear"], 2, 3, there)],
        keyed(set()),
      );
    assert.deepEqual([judge(false), judge(true)], [true, false]);
  });

  it("distinguishes arrays that JSON cannot distinguish", () => {
    const values = [[], [NaN], [Infinity], [null], new Array(1), [1], ["1"]];
    for (const written of values) {
      for (const read of values) {
        const history = [op("x", "write", [written], 0, 1), op("x", "read", [], 2, 3, read)];
        assert.equal(isLinearizable(history, register()), written === read, `${written}, ${read}`);
      }
    }
  });

  it("checks more concurrent operations than a number has bits", () => {
    const adds = Array.from({ length: 70 }, (_, i) => op(`c${i}`, "add", [], 0, 1 + i, 70 - i));
    assert.ok(isLinearizable(adds, counter()));
    assert.ok(!isLinearizable([...adds, op("x", "read", [], 80, 81, 69)], counter()));
  });

  it("throws HistoryTooHardError at the trial limit", () => {
    const adds = Array.from({ length: 40 }, (_, i) => op("x", "add", [2 ** i], 0));
    const operations = [...adds, op("y", "read", [], 1, 2, 0.5)];
    const judged = () => assertLinearizable(operations, counter(), { trials: 10_000 });
    assert.throws(judged, HistoryTooHardError);
    assert.throws(judged, /10000 trials.*41 operations \(40 without a reply\)/);
  });

  it("passes a correct history whose states exceed the trial limit, but no wrong one", () => {
    const append = (list: number[], item: number) => ({
      state: [...list, item],
      answer: list.length,
    });
    const model = { initial: [], operations: { append } };
    // The operations of each pair overlap, and reply in the opposite order of their effects.
    const appends = Array.from(
      { length: 600 },
      (_, i) => op("x", "append", [i], i - i % 2, i - i % 2 + 1.5 - i % 2, i),
    );
    const check = (last) => assertLinearizable([...appends, last], model, { trials: 20_000 });
    check(op("y", "append", [0], 700, 701, 600));
    assert.throws(() => check(op("y", "append", [0], 700, 701, 599)), HistoryTooHardError);
  });

  it("finds a late wrong reply within the trials of a few searches", () => {
    const adds = Array.from({ length: 2_000 }, (_, i) => op("x", "add", [1], i, i + 0.5, i + 1));
    let steps = 0;
    const add = (n: number, by: number) => (steps++, { state: n + by, answer: n + by });
    const wrong = adds.with(1_900, { ...adds[1_900]!, answer: 0 });
    const found = findViolation(wrong, { initial: 0, operations: { add } }, { trials: 1e6 });
    assert.deepEqual((found as Violation).right, [1_901]);
    assert.ok(steps < 3 * adds.length, `${steps} steps`);
  });

  it("counts the orders that it keeps in memory toward the trial limit", () => {
    let steps = 0;
    const add = (n: number, by: number) => (steps++, { state: n + by, answer: n + by });
    const model = { initial: 0, operations: { ...counter().operations, add } };
    const adds = Array.from({ length: 24 }, (_, i) => op("x", "add", [2 ** i], 0));
    const operations = [...adds, op("y", "read", [], 1, 2, -1)];
    assert.throws(
      () => assertLinearizable(operations, model, { trials: 2_000 }),
      HistoryTooHardError,
    );
    assert.ok(steps < 4_000, `${steps} steps`);
  });

  it("rejects an operation that the model lacks or that ends before it begins", () => {
    assert.throws(() => assertLinearizable([op("x", "get", [], 0, 1)], register()), {
      code: "invalid_option",
      message: /"get".*read, write, compareAndSet/,
    });
    assert.throws(() => assertLinearizable([op("x", "read", [], 2, 1)], register()), {
      code: "invalid_option",
    });
  });
});

function messageOf(act: () => void): string {
  try {
    act();
  } catch (error) {
    return (error as Error).message;
  }
  return "nothing was thrown";
}

/** Five clients use a correct register. Every twentieth reply is lost, half of them with the call. */
async function createLossyHistory(count: number): Promise<Operation[]> {
  const draws = await fc.sample(fc.nat(999), { seed: 1, numRuns: 3 * count });
  let value = 0;
  return Array.from({ length: count }, (_, i) => {
    const [kind = 0, before = 0, after = 0] = draws.slice(3 * i, 3 * i + 3);
    const [client, begin] = [`c${i % 5}`, i - before / 400];
    const end = i % 20 === 7 ? Infinity : i + after / 400;
    if (kind % 2 === 0) return op(client, "read", [], begin, end, value);
    if (i % 40 !== 7) value = i;
    return op(client, "write", [i], begin, end);
  });
}

costly.test("assertLinearizable() decides a long history with lost replies by default", async () => {
  assert.equal(isLinearizable(await createLossyHistory(10_000), register(0)), true);
});

costly.test("assertLinearizable() rejects a model that mutates its state", () => {
  const push = (state: number[]) => ({ state, answer: state.push(0) });
  const model = { initial: [], operations: { push } };
  assert.throws(() => assertLinearizable([op("Ada", "push", [], 0, 1, 1)], model), {
    message: /"push" operation mutates its state/,
  });
});
