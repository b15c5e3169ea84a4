import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, keyed, sqliteStorage, supervisor } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";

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
