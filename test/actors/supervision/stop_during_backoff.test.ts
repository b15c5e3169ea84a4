// A backoff stops the siblings of a crashed child. They must return, whatever happens to that child.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, type Strategy, supervisor } from "../../../src/mod.ts";
import type { SupervisorProtocol } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";

const NAMES = ["first", "second", "third", "fourth"];
const BACKOFF_MS = 800;

/** Starts four children, and crashes the second. Returns during its backoff. */
async function crashSecond(strategy: Strategy) {
  const starts: string[] = [];
  const start = actor((_ctx, name: string) => {
    starts.push(name);
    return {};
  });
  const root = supervisor(
    { strategy, intensity: 10, backoff: { min: BACKOFF_MS, max: BACKOFF_MS, randomFactor: 0 } },
    NAMES.map((id) => child({ id, name: id, start, args: id })),
  );
  const world = await simulate({ root, seed: 3 });
  await world.faults.crash("second");
  await world.advance(50);
  starts.length = 0;
  const { ask } = world.registry.via<SupervisorProtocol>("troupe.root");
  return { world, ask, starts, [Symbol.asyncDispose]: () => world.close() };
}

const SIBLINGS = { one_for_all: ["first", "third", "fourth"], rest_for_one: ["third", "fourth"] };

for (const strategy of ["one_for_all", "rest_for_one"] as const) {
  test(`${strategy} starts the siblings of a terminated child when its backoff ends`, async () => {
    await using tree = await crashSecond(strategy);
    await tree.ask.terminateChild("second");
    await tree.world.advance(BACKOFF_MS / 2);
    assert.deepEqual(tree.starts, []);
    await tree.world.advance(BACKOFF_MS);
    assert.deepEqual(tree.starts, SIBLINGS[strategy]);
  });

  test(`${strategy} does not revive a sibling that was terminated too`, async () => {
    await using tree = await crashSecond(strategy);
    for (const id of ["third", "second"]) await tree.ask.terminateChild(id);
    await tree.world.advance(2 * BACKOFF_MS);
    assert.deepEqual(tree.starts, SIBLINGS[strategy].filter((id) => id !== "third"));
  });

  test(`${strategy} starts the siblings of a deleted child`, async () => {
    await using tree = await crashSecond(strategy);
    await tree.ask.terminateChild("second");
    await tree.ask.deleteChild("second");
    await tree.world.advance(2 * BACKOFF_MS);
    assert.deepEqual(tree.starts, SIBLINGS[strategy]);
  });

  test(`${strategy} starts the siblings once, after a child that is restarted early`, async () => {
    await using tree = await crashSecond(strategy);
    await tree.world.faults.restart("second");
    await tree.world.advance(10);
    assert.deepEqual(tree.starts, ["second", ...SIBLINGS[strategy]]);
    await tree.world.advance(2 * BACKOFF_MS);
    assert.equal(tree.starts.length, 1 + SIBLINGS[strategy].length);
  });
}

test("calls to a sibling fail at once while it waits for the terminated child", async () => {
  const database = actor(() => ({ ping() {} }));
  const server = actor(async (ctx) => {
    await ctx.registry.via("database").ask.ping();
    return { ping: () => "pong" };
  });
  const backoff = { min: BACKOFF_MS, max: BACKOFF_MS };
  const root = supervisor({ strategy: "rest_for_one", backoff }, [
    child({ id: "database", name: "database", start: database }),
    child({ id: "server", name: "server", start: server }),
  ]);
  await using world = await simulate({ root, seed: 3 });
  const { ask } = world.registry.via<SupervisorProtocol>("troupe.root");
  await world.faults.crash("database");
  await world.advance(50);
  await ask.terminateChild("database");
  await world.advance(2 * BACKOFF_MS);
  await assert.rejects(world.registry.via("server").ask.ping(), { code: "noproc" });
  await ask.restartChild("database");
  await world.advance(50);
  assert.equal(await world.registry.via("server").ask.ping(), "pong");
});
