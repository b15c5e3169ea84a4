import assert from "node:assert/strict";
import process from "node:process";
import { it } from "node:test";
import { actor, child, supervisor } from "../../../src/actor.ts";
import { nodeOf } from "../../../src/actors/ids.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

it("the messages that init queues precede the calls that waited for a restart", async () => {
  const start = actor(async (ctx) => {
    const steps = [];
    await ctx.sleep(100);
    ctx.self.tell.add("told");
    ctx.post(() => steps.push("posted"));
    return { add: (step) => [...(steps.push(step), steps)], stop: () => ctx.stop() };
  });
  const root = supervisor({}, [child({ id: "a", name: "a", start })]);
  await using world = await simulate({ seed: 1, root });
  const { ask } = world.system.registry.via("a");
  await ask.stop().catch(() => {});
  const [, steps] = await Promise.all([ask.add("first"), ask.add("second")]);
  assert.deepEqual(steps, ["told", "posted", "first", "second"]);
});

for (const strategy of ["one_for_all", "rest_for_one"]) {
  it(`after a ${strategy} restart, a call to a terminated child fails at once`, async () => {
    const start = actor(() => ({ ping: () => "pong" }));
    const root = supervisor({ strategy }, ["a", "b"].map((id) => child({ id, name: id, start })));
    await using world = await simulate({ seed: 1, root });
    await world.faults.crash("a");
    await world.advance(100);
    const { ask } = world.registry.via("b");
    assert.equal(await ask.ping(), "pong");
    await world.registry.via("troupe.root").ask.terminateChild("b");
    const askedAt = world.system.now();
    await assert.rejects(ask.ping(), { code: "noproc" });
    assert.ok(world.system.now() - askedAt < 100);
  });
}

it("shared threads are balanced after one of them has crashed", async () => {
  const start = actor((ctx) => ({
    thread: () => nodeOf(ctx.self.id),
    exit: () => process.exit(1),
  }));
  const names = [..."abcdefgh"];
  const root = supervisor(
    { intensity: 10 },
    names.map((name) => child({ id: name, name, start, placement: { pool: "shared" } })),
  );
  await using world = await simulate({ seed: 1, root, threads: { shared: { size: 2 } } });
  const { registry } = world.system;
  registry.via("a").tell.exit();
  await world.advance(2_000);
  const threads = await Promise.all(names.map((name) => registry.via(name).ask.thread()));
  assert.equal(threads.filter((thread) => thread === threads[0]).length, 4);
});

it("a parent whose thread has died restarts after its child's cleanup", async () => {
  const steps = [];
  const helper = actor((ctx) => {
    ctx.onTerminate(async () => {
      await new Promise((resolve) => ctx.clock.setTimeout(resolve, 2_000));
      steps.push("cleaned up");
    });
    return {};
  });
  const start = actor(async (ctx) => {
    steps.push("started");
    await ctx.spawn(helper, undefined, { name: "helper", placement: "thread" });
    return { exit: () => process.exit(1) };
  });
  const root = supervisor({}, [child({ id: "a", name: "a", start, placement: "thread" })]);
  await using world = await simulate({ seed: 1, root });
  world.system.registry.via("a").tell.exit();
  await world.advance(4_000);
  assert.deepEqual(steps, ["started", "cleaned up", "started"]);
});

it("a child that unlinks its parent in init survives the parent's kill", async () => {
  const helper = actor((ctx, parent) => {
    ctx.unlink(parent);
    return { ping: () => "pong" };
  });
  const start = actor((ctx) => ({
    spawn: () => ctx.spawn(helper, ctx.self, { placement: "thread" }),
  }));
  await using world = await simulate({ seed: 1 });
  const parent = await world.system.spawn(start, undefined, { placement: "thread" });
  const survivor = await parent.ask.spawn();
  await world.system.kill(parent);
  assert.equal(await survivor.ask.ping(), "pong");
});

it("troupe's own notifications to exiting threads are not dead letters", async () => {
  const start = actor((ctx) => ({ ping() {}, call: () => ctx.registry.via("a").ask.ping() }));
  const letters = [];
  for (let seed = 1; seed <= costly.rounds(20); seed++) {
    await using world = await simulate({ seed });
    const { system } = world;
    system.on("deadletter", ({ data }) => letters.push(data.method));
    for (const name of ["a", "b", "c"]) {
      const ref = await system.spawn(start, undefined, { name, placement: "thread" });
      if (name !== "a") await ref.ask.call();
    }
    await system.shutdown();
  }
  assert.deepEqual(letters, []);
});

it("a tell by name that follows a crash in another thread reaches the restarted actor", async () => {
  const start = actor(() => {
    let notes = 0;
    return { note: () => ++notes, fail: () => Promise.reject(new Error("a bug")) };
  });
  const spec = child({ id: "a", name: "a", start, placement: "thread" });
  await using world = await simulate({ seed: 1, root: supervisor({ intensity: 100 }, [spec]) });
  const ref = world.system.registry.via("a");
  for (let round = 0; round < costly.rounds(40); round++) {
    await ref.ask.fail().catch(() => ref.tell.note());
    assert.equal(await ref.ask.note(), 2);
  }
});
