import assert from "node:assert/strict";
import { it } from "node:test";
import { actor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

/** Two actors keep sending themselves messages. Returns the order in which they finish. */
async function race(asyncMessages, syncMessages) {
  await using world = await simulate({ seed: 1 });
  const finished = [];
  const runner = actor((ctx) => {
    const step = (method, left) =>
      left > 0 ? ctx.self.tell[method](left - 1) : finished.push(method);
    return {
      sync: (left) => step("sync", left),
      async: async (left) => step("async", await left),
    };
  });
  const [first, second] = [await world.system.spawn(runner), await world.system.spawn(runner)];
  first.tell.async(asyncMessages);
  second.tell.sync(syncMessages);
  await world.until("both actors", () => finished.length === 2);
  return finished;
}

costly.test("an actor with async methods handles several messages in each round of a busy thread", async () => {
  assert.deepEqual(await race(100, 10_000), ["async", "sync"]);
});

it("an actor with async methods does not keep the thread from other actors", async () => {
  assert.deepEqual(await race(1_000, 5_000), ["sync", "async"]);
});
