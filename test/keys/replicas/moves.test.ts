import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, keyed, OwnerLostError, supervisor } from "../../../src/mod.ts";
import { shardOf } from "../../../src/keys/replicas/table.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { askWhileMoving, toRing } from "./asks_at_stop.ts";
import { simulateCounters, simulatedStorage } from "./simulated.ts";

test("a call that a move has interrupted is not repeated", async () => {
  await using counters = await simulateCounters();
  const { world, via, ownerOf } = counters;
  const owner = await ownerOf("a");
  const outcome = via("a").with({ timeout: Infinity }).ask.slowAdd(30_000).catch((error) => error);
  await world.advance(100);
  await world.faults.restart(owner);
  assert.ok(await outcome instanceof OwnerLostError);
  assert.equal(await via("a").ask.read(), 0);
});

costly.test("an ask from onTerminate fails at once only if its target moves with the caller", async () => {
  const outcomes = [];
  const start = actor((ctx) => ({
    ping: () => "pong",
    askAtStop(other) {
      ctx.onTerminate(async () => {
        const { ask } = ctx.registry.via(`c/${other}`).with({ timeout: 2_000 });
        outcomes.push(await ask.ping().catch(({ code }) => code));
      });
    },
  }));
  const root = supervisor({}, [keyed({ name: "c", start, storage: simulatedStorage(2) })]);
  await using world = await simulate({ root, seed: 1 });
  const threadOf = (key) => world.faults.actors().find(({ name }) => name === `c/${key}`).thread;
  await world.advance(10_000);
  const keys = [..."abcdefgh"];
  for (const key of keys) await world.registry.via(`c/${key}`).ask.ping();
  const remote = keys.find((key) => threadOf(key) !== threadOf("a"));
  let neighbor = 0;
  while (shardOf(`${neighbor}`, 256) !== shardOf("a", 256)) neighbor++;
  await world.registry.via("c/a").ask.askAtStop(neighbor);
  await world.registry.via("c/a").ask.askAtStop(remote);
  await world.faults.restart(threadOf("a"));
  await world.advance(10_000);
  assert.deepEqual(outcomes, ["deadlock", "pong"]);
});

test("in a ring of asks from onTerminate, only the last ask fails", async () => {
  const outcomes = await askWhileMoving((keys) => toRing(keys.slice(0, 3)));
  assert.deepEqual(outcomes, ["deadlock", "pong", "pong"]);
});

test("a chain of asks from onTerminate succeeds", async () => {
  const outcomes = await askWhileMoving((keys) => toRing(keys.slice(0, 3)).slice(1));
  assert.deepEqual(outcomes, ["pong", "pong"]);
});
