// Searches and checks that must not pass without evidence, and must not raise false alarms.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, DiskError, refuse, RefusedError } from "../../../src/actor.ts";
import { FarError } from "../../../src/distributed/net/errors.ts";
import type { Model, Operation } from "../../../src/testing.ts";
import {
  assertLinearizable,
  everySeed,
  History,
  keyed,
  queue,
  register,
  workload,
} from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

const op = (name: string, args: unknown[], begin: number, end: number, answer?: unknown) =>
  ({ client: "a", name, args, begin, end, answer }) satisfies Operation;

describe("everySeed()", () => {
  it("finds a lost update between two ctx.real() calls", async () => {
    const search = everySeed(20, async (world) => {
      let stored = 0;
      const service = actor((ctx) => ({
        async increment() {
          const value = await ctx.real(() => stored);
          await ctx.real(() => stored = value + 1);
        },
      }));
      const refs = [await world.spawn(service), await world.spawn(service)];
      await Promise.all(refs.map((ref) => ref.ask.increment()));
      assert.equal(stored, 2, "lost update");
    });
    await assert.rejects(search, /lost update/);
  });

  it("fails if one operation of a workload never succeeds", async () => {
    const store = actor(() => ({ read: () => 0, write: (_value: number) => refuse("read-only") }));
    const search = everySeed(5, async (world) => {
      const ref = await world.spawn(store);
      const operations = { read: () => [] as const, write: () => [1] as const };
      assertLinearizable(await workload(world, { clients: [ref, ref], operations }), register(0));
    });
    await assert.rejects(search, { code: "no_answers", message: /Every call to write was/ });
  });

  it("rejects a runtime other than the simulation", async () => {
    await assert.rejects(everySeed(1, async () => {}, { runtime: "threads" as never }), {
      code: "invalid_option",
      message: /runtime is "threads".*createSystem/,
    });
  });

  costly.test("lists in its summary only the failures that no seed exercised", async (t) => {
    const print = t.mock.method(console, "error", () => {});
    await everySeed(async (world) => {
      const ref = await world.spawn(actor(() => ({ ping() {} })));
      world.world.hang(ref);
      await assert.rejects(ref.with({ timeout: 10 }).ask.ping());
      world.world.resume(ref);
    });
    assert.match(
      String(print.mock.calls.at(-1)?.arguments[0]),
      /\nNot tested: no message was lost, no actor crashed\./,
    );
  });
});

describe("History", () => {
  it("removes only the calls that certainly had no effect", async () => {
    const history = new History();
    const errors = {
      refused: new RefusedError("no"),
      disk: new DiskError("EIO", "sync", "/"),
      remote: new FarError("too_large", "the reply is too large"),
    };
    for (const [name, error] of Object.entries(errors)) {
      await assert.rejects(history.record("a", name, [], () => Promise.reject(error)));
    }
    assert.deepEqual(history.operations.map(({ name, end }) => [name, end]), [
      ["disk", Infinity],
      ["remote", Infinity],
    ]);
  });

  it("keeps the order of calls within one millisecond of the wall clock", async () => {
    const history = new History(() => Date.UTC(2026, 0, 1));
    await history.record("a", "write", [1], () => Promise.resolve());
    await history.record("a", "read", [], () => Promise.resolve(0));
    assert.throws(() => assertLinearizable(history.operations, register(0)), {
      code: "not_linearizable",
    });
  });
});

describe("assertLinearizable()", () => {
  it("rejects a model whose result is not { state, answer }", () => {
    for (
      const result of [Promise.resolve({ state: 0 }), 0, { answer: 0 }, { state: 0, reply: 0 }]
    ) {
      const model = { initial: 0, operations: { read: () => result } } as unknown as Model<number>;
      assert.throws(() => assertLinearizable([op("read", [], 0, 1, 7)], model), {
        code: "invalid_option",
        message: /"read" operation returned/,
      });
    }
  });

  it("accepts a history that was stored as JSON", () => {
    const history = [
      op("write", [1], 0, Infinity),
      op("read", [], 2, 3, 0),
      op("read", [], 4, 5, 1),
    ];
    assertLinearizable(JSON.parse(JSON.stringify(history)), register(0), { trials: Infinity });
  });

  it("reports a violation in one key although another key is too hard", () => {
    const model = keyed<number>({
      initial: 0,
      operations: {
        add: (n, by: number) => ({ state: n + by }),
        read: (n) => ({ state: n, answer: n }),
      },
    });
    const hard = Array.from({ length: 40 }, (_, i) => op("add", ["hard", 2 ** i], 0, Infinity));
    const history = [...hard, op("read", ["hard"], 1, 2, 0.5), op("read", ["easy"], 3, 4, 1)];
    assert.throws(() => assertLinearizable(history, model, { trials: 10_000 }), {
      code: "not_linearizable",
      message: /read\('easy'\) = 1/,
    });
  });

  it("counts a step with a large state as several trials", () => {
    const history = Array.from({ length: 50 }, (_, i) => op("enqueue", [i], i, i + 0.5));
    history.push(op("dequeue", [], 50, 51, "nothing"));
    assert.throws(() => assertLinearizable(history, queue(), { trials: 4_000 }), {
      code: "not_linearizable",
    });
    assert.throws(() => assertLinearizable(history, queue(Array(500).fill(0)), { trials: 4_000 }), {
      code: "history_too_hard",
    });
  });
});
