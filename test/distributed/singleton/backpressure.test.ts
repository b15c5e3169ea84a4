import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, singleton, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";

test("ready() slows down tells to an unresponsive singleton", async () => {
  const count = 150;
  const mebibyte = "x".repeat(2 ** 20);
  let handled = 0;
  const start = actor(() => ({ ping() {}, note: () => void handled++ }));
  const root = supervisor({}, [
    singleton({ name: "sink", start, voters: ["a"], folder: "/votes" }),
  ]);
  await using world = await simulate({ seed: 1, root });
  const sink = world.registry.via("sink");
  await sink.ask.ping();
  world.faults.pause("sink/a").after(100);
  for (let sent = 0; sent < count; sent++) {
    await sink.ready();
    sink.tell.note(mebibyte);
  }
  await world.advance(5_000);
  assert.ok(handled > 0);
  assert.equal(handled, count, `${count - handled} tells were dropped`);
});

test("each tell to an unresponsive singleton arrives or throws", async () => {
  const mebibyte = "x".repeat(2 ** 20);
  let handled = 0;
  const start = actor(() => ({ ping() {}, note: () => void handled++ }));
  const root = supervisor({}, [
    singleton({ name: "sink", start, voters: ["a"], folder: "/votes" }),
  ]);
  await using world = await simulate({ seed: 1, root });
  const sink = world.registry.via("sink");
  await sink.ask.ping();
  world.faults.pause("sink/a").after(100);
  // This burst also exceeds what a thread holds for one receiver.
  const count = 300;
  for (let sent = 0; sent < count; sent++) sink.tell.note(mebibyte);
  await world.advance(10);
  assert.throws(() => sink.tell.note(mebibyte), { code: "stash_full" });
  await world.advance(5_000);
  sink.tell.note("");
  await sink.ask.ping();
  assert.equal(handled, count + 1);
});
