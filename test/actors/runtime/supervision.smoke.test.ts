// Supervision on real threads. `npm test` runs this file, so it must stay quick.

import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { threadId } from "node:worker_threads";
import { child, createSystem, fromModule, moduleUrl, supervisor } from "../../../src/actor.ts";

test("a system starts and stops without a warning", async () => {
  const warnings = [];
  process.on("warning", ({ message }) => warnings.push(message));
  await (await createSystem()).shutdown();
  await new Promise((resolve) => process.nextTick(resolve));
  assert.deepEqual(warnings, []);
});

test("a supervisor restarts a crashed actor in a new thread and leaves its sibling alone", async () => {
  const start = fromModule(moduleUrl("./fixtures/fragile.ts", import.meta.url));
  const children = ["left", "right"].map((name) =>
    child({ id: name, name, start, placement: "thread" })
  );
  const root = supervisor({ backoff: { min: 1, max: 10 } }, children);
  await using system = await createSystem({ root, onCrash: false });
  const left = system.registry.via("left").with({ timeout: 60_000 });
  const right = system.registry.via("right").with({ timeout: 60_000 });
  await Promise.all([left.ask.increment(), right.ask.increment()]);
  const firstThread = await left.ask.thread();
  assert.notEqual(firstThread, threadId);

  await assert.rejects(left.ask.crash(), { message: "boom" });

  assert.equal(await left.ask.increment(), 1);
  assert.notEqual(await left.ask.thread(), firstThread);
  assert.equal(await right.ask.increment(), 2);
});
