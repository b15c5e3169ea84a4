import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, keyed, sqliteStorage, supervisor } from "../../src/actor.ts";
import { constant, simulate } from "../../src/testing.ts";

test("a trace shows what a crashed key did next, and omits routine internal calls", async () => {
  const start = actor(async (ctx) => {
    const state = await ctx.state("new");
    return { cancel: () => void (state.value = "cancelled"), status: () => state.value };
  });
  const orders = keyed({ name: "order", start, storage: sqliteStorage(":memory:") });
  await using world = await simulate({ seed: 1, root: supervisor({}, [orders]), onCrash: false });
  const order = (id: number) => world.registry.via(orders, String(id)).ask;
  const readAll = () => Promise.all(Array.from({ length: 20 }, (_, id) => order(id).status()));
  await readAll();
  await world.faults.crash("order/1", { for: 10 });
  await world.advance(100);
  await order(10).cancel();
  await order(1).cancel();
  for (let id = 0; id < 20; id++) await order(id).status();
  await world.advance(100);
  await readAll();
  const story = world.story().join("\n");
  assert.match(story, /crash order\/1\b[^]*test asks order\/1: cancel\(\)/);
  assert.doesNotMatch(story, /order\/10: cancel/);
  assert.doesNotMatch(story, /troupe\.load|troupe\.outcome|holdRestart|releaseRestart/);
});

test("a trace distinguishes a posted callback from an exit notification", async () => {
  await using world = await simulate({ seed: 1 });
  const start = actor((ctx) => ({
    post: () => ctx.post(() => {}),
    watch: (ref) => void ctx.monitor(ref, () => {}),
    ping() {},
  }));
  const watcher = await world.spawn(start, undefined, { name: "watcher" });
  const other = await world.spawn(start);
  await watcher.ask.post();
  await watcher.ask.watch(other);
  await world.system.stop(other);
  await world.advance(10);
  await watcher.ask.ping();
  const labels = world.story().join("\n").match(/runs a callback|exit notification/g);
  assert.deepEqual(labels, ["runs a callback", "exit notification"]);
});

const writer = actor(async (ctx) => {
  await ctx.disk.makeDirectory("/data");
  await ctx.disk.syncDirectory("/");
  const file = await ctx.disk.open("/data/log", "create");
  await ctx.disk.syncDirectory("/data");
  const count = await ctx.store("/data/count.json", 0);
  return {
    append: () => file.write(new Uint8Array(100).fill(1), 0),
    sync: () => file.sync(),
    rename: () => ctx.disk.rename("/data/log", "/data/old"),
    count: () => count.set(7),
    startCount: () => void count.set(7),
  };
});

/** Calls the methods of a writer, crashes it, and returns the trace's lines about its disk. */
async function crashAfter(methods, seed = 1, options = {}) {
  await using world = await simulate({ seed, disk: { latency: constant(10) } });
  const ref = await world.spawn(writer, undefined, { name: "writer" });
  for (const method of methods) await ref.ask[method]();
  await world.faults.crash("writer", options);
  const lines = world.story().join("\n").match(/(?<=writer: )(loses|keeps|crashes) .*/g) ?? [];
  return { lines: [...lines], log: world.world.disk("writer").read("/data/log") };
}

test("a trace shows whether a crash has lost, torn or kept an unsynced write", async () => {
  const seen = new Set<string>();
  for (let seed = 1; seen.size < 3; seed++) {
    const { lines, log } = await crashAfter(["append"], seed);
    const verb = log!.length === 0 ? "loses" : "keeps only a part of";
    assert.deepEqual(lines, log!.length === 100 ? [] : [`${verb} an unsynced write to /data/log`]);
    seen.add(lines.join());
  }
});

test("a trace shows a lost rename and an interrupted write of a store, but no synced write", async () => {
  const linesAfter = async (...methods) =>
    (await crashAfter(methods, 1, { unsynced: "lost" })).lines;
  assert.deepEqual(await linesAfter("rename"), [
    "loses the unsynced rename of /data/log to /data/old",
  ]);
  assert.equal((await linesAfter("startCount"))[0], "crashes during its write of /data/count.json");
  assert.deepEqual(await linesAfter("append", "sync", "count"), []);
});
