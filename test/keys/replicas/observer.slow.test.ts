import assert from "node:assert/strict";
import { test } from "node:test";
import { ActorTable } from "../../../src/actors/observer/actor_table.ts";
import { describeActivity, describeNote } from "../../../src/actors/observer/describe.ts";
import { everySeed, simulate } from "../../../src/testing.ts";
import { counterTree, TTL } from "./simulated.ts";
import { budget } from "../../support/budget.ts";

test("the observer shows the replicas, and what waits during a database outage", async () => {
  await using world = await simulate({ root: counterTree(), seed: 1 });
  const render = async (): Promise<string> =>
    new ActorTable().update(await world.inspect()).map((row) =>
      `${" ".repeat(row.depth)}${row.label}: ${describeActivity(row)}; ${describeNote(row) ?? ""}`
    ).join("\n");
  const counter = world.registry.via("c/a");
  await counter.ask.add();
  const healthy = await render();
  assert.match(healthy, / c\.1: 3 replicas; .*\d shards? on c\.1 \(here\)/);
  assert.match(healthy, /local shards: .*\n +c\/a: idle/);

  world.faults.pause("c.database");
  counter.tell.add();
  await world.advance(50);
  assert.match(await render(), /c\/a: add\(\) .*; waiting for storage$/m);
  await world.advance(2 * TTL);
  counter.tell.add();
  await world.advance(1);
  assert.match(await render(), / c: not ready; .*database.*; 1 call waiting for an owner/);
});

test("the summary of a search does not mistake the helpers of replicas for keys", async (t) => {
  const print = t.mock.method(console, "error", () => {});
  await everySeed(budget(10, 40), async ({ registry }) => {
    for (const key of "aba") await registry.via(`c/${key}`).ask.add().catch(() => {});
  }, { root: counterTree(1), faults: ["crash", "pause"] });
  assert.doesNotMatch(print.mock.calls.at(-1).arguments[0], /Never/);
});

test("a trace names the key and its replica, without the replicas' heartbeats", async () => {
  await using world = await simulate({ root: counterTree(), seed: 1 });
  await world.registry.via("c/a").ask.add();
  await world.advance(TTL);
  const story = world.story().join("\n");
  assert.match(story, /test asks c\/a: add\(\)[^]*c\.\d local shards asks c\/a: add\(\)/);
  assert.doesNotMatch(story, /asks c\.database/);
});
