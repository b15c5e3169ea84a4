import assert from "node:assert/strict";
import { actor, keyed, supervisor } from "../../src/mod.ts";
import { simulate } from "../../src/testing.ts";
import { simulatedStorage } from "../keys/replicas/simulated.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("An ask from onTerminate can time out while its key moves", {
  failsWith: /the asks waited for the move/,
}, async () => {
  const outcomes = [];
  const start = actor((ctx) => ({
    ping() {},
    askAtStop(other) {
      ctx.onTerminate(async () => {
        const { ask } = ctx.registry.via(other).with({ timeout: 2_000 });
        outcomes.push(await ask.ping().catch(({ code }) => code));
      });
    },
  }));
  const root = supervisor({}, [keyed({ name: "c", start, storage: simulatedStorage(2) })]);
  await using world = await simulate({ root, seed: 1 });
  const threadOf = (key) => world.faults.actors().find(({ name }) => name === key).thread;
  const keys = [..."abcdefgh"].map((key) => `c/${key}`);
  await world.advance(10_000);
  for (const key of keys) await world.registry.via(key).ask.ping();
  const [first, second] = keys.filter((key) => threadOf(key) === threadOf("c/a"));
  await world.registry.via(first).ask.askAtStop(second);
  await world.registry.via(second).ask.askAtStop(first);
  await world.faults.restart(threadOf(first));
  await world.advance(10_000);
  assert.equal(outcomes.length, 2);
  assert.ok(!outcomes.includes("timeout"), "the asks waited for the move");
});
