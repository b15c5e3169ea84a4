import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, type ProtocolOf, StoreError, supervisor } from "../../src/actor.ts";
import { constant, everyCrash, everySeed, simulate, type TestWorld } from "../../src/testing.ts";
import { costly } from "../support/costly.ts";

const PATH = "/data/counters/count.json";

const counter = actor(async (ctx) => {
  const count = await ctx.store(PATH, 0);
  return {
    get: () => count.value,
    async add(by: number) {
      await count.set(count.value + by);
      return count.value;
    },
    addAndCatch: (by: number) => count.set(count.value + by).catch(() => count.value),
    addWithoutWaiting: (by: number) => void count.set(count.value + by),
    async overlap() {
      const writes = [count.set(1), count.set(2), count.set(3)];
      const seen = [count.value];
      for (const write of writes) seen.push(await write.then(() => count.value));
      return seen;
    },
  };
});

const root = supervisor({ intensity: 100 }, [
  child({ id: "c", name: "c", start: counter, placement: "thread", backoff: { min: 10, max: 10 } }),
]);

/** Reads the counter, and retries while it restarts. */
async function read(world: TestWorld): Promise<number> {
  const { ask } = world.registry.via<ProtocolOf<typeof counter>>("c");
  return await ask.get().catch(() => ask.get()).catch(() => ask.get());
}

costly.test("no crash loses an acknowledged write or leaves a partial one", async () => {
  const moments = await everyCrash("c", async (world) => {
    const { ask } = world.registry.via<ProtocolOf<typeof counter>>("c");
    let before = 0;
    for (const by of [10, 1_000]) {
      const acknowledged = await ask.add(by).then(() => true, () => false);
      const after = await read(world);
      const allowed = acknowledged ? [before + by] : [before, before + by];
      assert.ok(allowed.includes(after), `${after} is not one of ${allowed}`);
      before = after;
    }
    await world.advance(100);
    assert.equal(await read(world), before);
  }, { root, starts: false });
  assert.ok(moments > 20, `${moments} moments`);
});

test("a value that was read after a kill survives a later power failure", async () => {
  await everySeed(costly.rounds(60), async (world) => {
    const first = await world.spawn(counter, undefined, { name: "c", placement: "local" });
    world.world.disk("c").change({ latency: constant(1) });
    first.tell.add(1);
    await world.advance(Number(world.seed) % 15);
    await world.system.kill(first);
    const second = await world.spawn(counter, undefined, { name: "c", placement: "thread" });
    const seen = await second.ask.get();
    world.world.crash("c");
    await world.advance(100);
    const third = await world.spawn(counter, undefined, { name: "c" });
    assert.equal(await third.ask.get(), seen);
  });
});

test("a rejected write crashes the actor and is not stored by the next write", async () => {
  await using world = await simulate({ seed: 1, root, onCrash: false });
  const { ask } = world.registry.via<ProtocolOf<typeof counter>>("c");
  await ask.add(10);
  const first = await world.registry.waitFor("c");
  const down = world.system.down(first);
  world.world.disk("c").change({ full: true });
  const error = await ask.add(5).catch((error: unknown) => error);
  assert.ok(error instanceof StoreError);
  assert.deepEqual([error.path, Object(error.cause).code], [PATH, "ENOSPC"]);
  assert.equal((await down).reason.kind, "error");
  world.world.disk("c").change({ full: false });
  assert.equal(await ask.add(5), 15);
});

for (const method of ["addAndCatch", "addWithoutWaiting"] as const) {
  test(`a failed write crashes the actor even if the error is ignored: ${method}`, async () => {
    await using world = await simulate({ seed: 1, onCrash: false });
    const ref = await world.spawn(counter, undefined, { name: "c" });
    const down = world.system.down(ref);
    world.world.disk("c").change({ readOnly: true });
    assert.notEqual(await ref.ask[method](5), 5);
    const { reason } = await down;
    assert.ok(reason.kind === "error" && reason.error instanceof StoreError);
  });
}

for (const when of ["a method", "onTerminate"] as const) {
  test(`a stopping actor finishes a write that ${when} did not await`, async () => {
    const hasty = actor(async (ctx) => {
      const count = await ctx.store(PATH, 0);
      const save = () => void count.set(5);
      if (when === "onTerminate") ctx.onTerminate(save);
      return { work: () => when === "a method" ? save() : undefined };
    });
    await using world = await simulate({ seed: 1 });
    const ref = await world.spawn(hasty, undefined, { name: "c" });
    world.world.disk("c").change({ latency: constant(10) });
    await ref.ask.work();
    assert.equal((await world.system.stop(ref)).kind, "shutdown");
    assert.equal(await (await world.spawn(counter, undefined, { name: "c" })).ask.get(), 5);
  });
}

test("a write that fails while the actor stops is the exit reason", async () => {
  await using world = await simulate({ seed: 1, onCrash: false });
  const ref = await world.spawn(counter, undefined, { name: "c" });
  world.world.disk("c").change({ readOnly: true });
  ref.tell.addAndCatch(5);
  const reason = await world.system.stop(ref, { drain: true });
  assert.ok(reason.kind === "error" && reason.error instanceof StoreError);
});

test("overlapping writes take effect in call order, each after it has been saved", async () => {
  await using world = await simulate({ seed: 1 });
  const ref = await world.spawn(counter, undefined, { name: "c" });
  assert.deepEqual(await ref.ask.overlap(), [0, 1, 2, 3]);
  await world.system.kill(ref);
  assert.equal(await (await world.spawn(counter, undefined, { name: "c" })).ask.get(), 3);
});

test("the value is a frozen copy, and values that JSON would change are rejected", async () => {
  const cycle: unknown[] = [];
  cycle.push(cycle);
  const invalid: [unknown, string][] = [
    [undefined, "value is undefined"],
    [{ a: [NaN] }, "value.a[0] is NaN"],
    [{ at: new Date(0) }, "value.at is an instance of Date"],
    [[new Map()], "value[0] is an instance of Map"],
    [{ n: 1n }, "value.n is a bigint"],
    [new Array(1), "value[0] is undefined"],
    [cycle, "value[0] is a circular reference"],
  ];
  const checker = actor((ctx) => ({
    async run() {
      const store = await ctx.store<unknown>("/state.json", null);
      const items = ["a"];
      const saved = store.set({ items, again: items, omitted: undefined });
      items.push("b");
      await saved;
      assert.throws(() => (store.value as { items: string[] }).items.push("c"), TypeError);
      for (const [value, start] of invalid) {
        await assert.rejects(store.set(value), ({ message }: Error) => message.startsWith(start));
      }
      for (const path of ["state.json", "/data/", "", 5 as never]) {
        await assert.rejects(ctx.store(path, 0), { code: "invalid_option" });
      }
      return store.value;
    },
  }));
  await using world = await simulate({ seed: 1 });
  assert.deepEqual(await (await world.spawn(checker)).ask.run(), { items: ["a"], again: ["a"] });
});

test("delete() is ordered with writes, resets the value and survives a power failure", async () => {
  const eraser = actor(async (ctx) => {
    const count = await ctx.store(PATH, 0);
    return {
      async run() {
        await count.delete();
        await count.set(1);
        await Promise.all([count.set(2), count.delete()]);
        return [count.value, await ctx.disk.list("/data/counters")];
      },
    };
  });
  await using world = await simulate({ seed: 1, onCrash: false });
  const first = await world.spawn(eraser, undefined, { name: "c" });
  assert.deepEqual(await first.ask.run(), [0, []]);
  world.world.crash("c", { unsynced: "lost" });
  await world.advance(100);
  const second = await world.spawn(counter, undefined, { name: "c" });
  assert.equal(await second.ask.add(5), 5);
});
