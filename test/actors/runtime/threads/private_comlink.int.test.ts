import assert from "node:assert/strict";
import { test } from "node:test";
import { transferHandlers } from "comlink";
import { fromModule } from "../../../../src/actor.ts";
import { fixture, withSystem } from "../support.ts";

const start = fromModule(fixture("echo.ts"));
const NUMBERS = Array.from({ length: 100 }, (_, n) => `${n}`);

/** Asks in separate iterations of the event loop, so that several comlink calls are pending. */
async function echoNumbers(ref) {
  const replies = [];
  for (const n of NUMBERS) {
    replies.push(ref.ask.say(n));
    await new Promise(setImmediate);
  }
  return await Promise.all(replies);
}

test("messages between threads do not use a mocked Math.random()", async (t) => {
  const system = await withSystem(t);
  const random = t.mock.method(Math, "random", () => 0.5);
  const mocked = Math.random;
  const ref = await system.spawn(start, "", { placement: "thread" });
  assert.deepEqual(await echoNumbers(ref), NUMBERS);
  await system.shutdown();
  assert.equal(random.mock.callCount(), 0);
  assert.equal(Math.random, mocked);
});

test("the application's transfer handlers do not see messages between threads", async (t) => {
  const canHandle = t.mock.fn(() => true);
  transferHandlers.set("all", { canHandle, serialize: () => [0, []], deserialize: () => 0 });
  t.after(() => transferHandlers.delete("all"));
  const system = await withSystem(t);
  const ref = await system.spawn(start, "", { placement: "thread" });
  assert.deepEqual(await echoNumbers(ref), NUMBERS);
  assert.equal(canHandle.mock.callCount(), 0);
});
