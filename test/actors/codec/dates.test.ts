import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, createSystem } from "../../../src/actor.ts";

test("a date in a message keeps its time while a test has replaced the global Date", async () => {
  await using system = await createSystem();
  const ref = await system.spawn(actor(() => ({ read: (date: Date) => date.getTime() })));
  const dates = [new Date(1), new Date(2)];
  const original = Date;
  globalThis.Date = new Proxy(original, { construct: () => new original(0) });
  const times = dates.map((date) => ref.ask.read(date));
  globalThis.Date = original;
  assert.deepEqual(await Promise.all(times), [1, 2]);
});
