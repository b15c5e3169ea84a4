import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, supervisor, type SupervisorOptions } from "../../../../src/actor.ts";
import { simulate } from "../../../../src/testing.ts";
import { testFaults } from "./conformance.ts";

testFaults("simulation");

const echo = actor(() => ({ ping: () => "pong" }));

test("world.faults addresses an unnamed actor by ref, and the trace shows the fault", async () => {
  await using world = await simulate({ seed: 1 });
  const ref = await world.spawn(echo);
  world.faults.pause(ref).after(500);
  await ref.ask.ping();
  assert.ok(world.now >= 500);
  assert.match(world.story().join("\n"), /test: pause actor 1\n.*test: undo pause actor 1/);
});

test("world.world.slow() delays the reply of an idle actor", async () => {
  await using world = await simulate({ seed: 1 });
  const ref = await world.spawn(echo, undefined, { name: "server" });
  world.world.slow("server", 3_000);
  await assert.rejects(ref.with({ timeout: 1_000 }).ask.ping(), { code: "timeout" });
});

test("one_for_all keeps the siblings of a held actor down, then restarts them all", async () => {
  const children = ["a", "b"].map((name) => child({ id: name, name, start: echo }));
  await using world = await simulate({
    seed: 1,
    root: supervisor({ strategy: "one_for_all" }, children),
  });
  const running = () => world.faults.actors().filter(({ up }) => up).length;
  await world.faults.crash("a", { for: 1_000 });
  await world.advance(900);
  assert.equal(running(), 0);
  await world.advance(200);
  assert.equal(running(), 2);
});

test("partition() rejects groups that split a thread", async () => {
  await using world = await simulate({ seed: 1, threads: { one: { size: 1 } } });
  for (const name of ["a", "b"]) {
    await world.spawn(echo, undefined, { name, placement: { pool: "one" } });
  }
  assert.throws(() => world.faults.partition([["a"], ["b"]]), /share a thread/);
});

const tally = actor((ctx) => {
  let calls = 0;
  ctx.onTerminate(() => ctx.sleep(100));
  return { next: () => ++calls };
});

for (const placement of ["local", "thread"] as const) {
  const names = ["a", "b", "c"];
  const createRoot = (options: SupervisorOptions) => {
    const children = names.map((name) => child({ id: name, name, start: tally }));
    const start = supervisor({ strategy: "one_for_all", ...options }, children);
    return supervisor({}, [child({ id: "group", name: "group", start, placement })]);
  };

  test(`crash() resolves after a ${placement} supervisor has stopped the siblings`, async () => {
    await using world = await simulate({ seed: 1, root: createRoot({}) });
    const callAll = () => Promise.all(names.map((name) => world.registry.via(name).ask.next()));
    await callAll();
    await world.faults.crash("b");
    assert.deepEqual(await callAll(), [1, 1, 1]);
  });

  test(`crash() does not wait for the backoff of a ${placement} supervisor`, async () => {
    const root = createRoot({ backoff: { min: 20_000, max: 20_000 } });
    await using world = await simulate({ seed: 1, root });
    await world.faults.crash("b");
    assert.deepEqual(world.faults.actors().filter(({ up }) => up).map(({ name }) => name), [
      "group",
    ]);
    assert.ok(world.now < 5_000);
  });
}

test("crash() does not wait for a paused supervisor", async () => {
  const children = [child({ id: "a", name: "a", start: echo, placement: "thread" })];
  const start = supervisor({ strategy: "one_for_all" }, children);
  await using world = await simulate({ seed: 1 });
  await world.spawn(start, undefined, { name: "group", placement: "thread" });
  world.faults.pause("group");
  await world.faults.crash("a");
  assert.ok(world.now < 5_000);
});
