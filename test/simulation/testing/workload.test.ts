import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { ActorContext, ActorRef } from "../../../src/actor.ts";
import { actor, Refusal, refuse } from "../../../src/actor.ts";
import type { TestWorld } from "../../../src/testing.ts";
import {
  assertLinearizable,
  counter,
  everySeed,
  History,
  NotLinearizableError,
  register,
  SeedFailedError,
  simulate,
  workload,
} from "../../../src/testing.ts";

interface Store {
  read(): number;
  write(value: number): void;
}

/** A value with a copy in another actor, which is told of what is new a moment later. */
const primary = actor((_ctx, copy: ActorRef<Store>) => {
  let value = 0;
  return { read: () => value, write: (next: number) => void copy.tell.write(value = next) };
});
const copy = actor(() => {
  let value = 0;
  return { read: () => value, write: (next: number) => void (value = next) };
});

async function readsAndWrites(world: TestWorld) {
  const second = await world.spawn(copy);
  const first = await world.spawn(primary, second as never);
  const writing = await workload<Store>(world, {
    clients: [first as unknown as ActorRef<Store>, second as unknown as ActorRef<Store>],
    operations: { read: () => [], write: (random) => [random.below(5)] },
  });
  return writing;
}

/** What the first stale read looks like, on every runtime and with every runner of tests. */
const PINNED =
  `Seed 1: The history is not linearizable: no order of the operations explains read() = 2 from client 1 (expected 0)
  client 1  write(1)    |-|
  client 2  write(1)     |-|
  client 1  write(2)        |-|
  client 2  write(4)         |-|
  client 1  read() = 2          |-|
  client 2  write(0)             |-|
  client 1  read() = 2              |-| <--
  client 2  read() = 0               |-|`;

describe("workload()", () => {
  it("finds a stale read in a replicated register, deterministically per seed", async () => {
    const found = await everySeed(50, async (world) => {
      assertLinearizable(await readsAndWrites(world), register(0));
    }).catch((error: unknown) => error);
    assert.ok(found instanceof SeedFailedError && found.cause instanceof NotLinearizableError);
    assert.match(found.message, /not linearizable: .* \(expected \d+\)\n.* <--/s);
    assert.equal(`Seed ${found.seed}: ${found.cause.message}`, PINNED);
    await using world = await simulate({ seed: found.seed });
    const again = await readsAndWrites(world);
    assert.throws(() => assertLinearizable(again, register(0)), found.cause);
  });

  it("has its event trace cut off at the inconsistent reply, however long the test continues", async () => {
    const forgetful = actor(() => {
      let n = 0;
      return { add: () => ++n, forget: () => void (n = 0) };
    });
    const failing = everySeed(1, async (world) => {
      const ref = await world.spawn(forgetful, undefined, { name: "sieve" });
      const history = new History(world);
      const ada = history.client("Ada", ref);
      await ada.add();
      await ref.ask.forget();
      for (let i = 0; i < 50; i++) await ada.add();
      assertLinearizable(history.operations, counter());
    });
    const { story } = await failing.then(() => assert.fail(), (error: SeedFailedError) => error);
    assert.match(story.join("\n"), /test asks sieve: forget\(\)/);
    assert.match(story.at(-1) ?? "", /sieve replies to test's add: 1$/);
  });

  it("omits refused calls, and records a call to a crashed actor without a reply", async () => {
    const shy = actor((ctx: ActorContext) => {
      let n = 0;
      return {
        add: () => ctx.random.below(2) === 0 ? refuse("not now") : ++n,
        leave: () => {
          throw new Error("gone");
        },
      };
    });
    await using world = await simulate({ seed: 1 });
    const ref = await world.spawn(shy);
    const done = await workload(world, { clients: [ref, ref], operations: { add: () => [] } });
    assert.ok(done.length > 2 && done.length < 18, `${done.length} operations`);
    assertLinearizable(done, counter());
    const history = new History(world);
    await history.client("Ada", ref).leave().catch(() => {});
    assert.deepEqual(history.operations.map(({ name, end }) => [name, end]), [["leave", Infinity]]);
  });

  it("rejects an unknown method and invalid options", async () => {
    await using world = await simulate({ seed: 1 });
    const ref = await world.spawn(copy);
    const clients = [ref] as never;
    await assert.rejects(workload(world, { clients, operations: { raed: () => [] } }), {
      code: "no_such_method",
    });
    for (const options of [{}, { operations: { read: () => [] }, each: 0 }, { clents: [] }]) {
      await assert.rejects(workload(world, { clients, operations: {}, ...options } as never), {
        code: "invalid_option",
      });
    }
  });
});

it("History keeps the refused operation of a client that may have retried", async () => {
  const history = new History();
  const add = () => Promise.reject(new Refusal("not the primary"));
  await assert.rejects(history.client("Ada", { name: undefined, ask: { add } }).add());
  await assert.rejects(history.record("Bob", "add", [], add, { mayRetry: true }));
  await assert.rejects(history.record("Cy", "add", [], add));
  assert.deepEqual(
    history.operations.map(({ client, end }) => [client, end]),
    [["Ada", Infinity], ["Bob", Infinity]],
  );
});
