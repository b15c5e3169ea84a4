import assert from "node:assert/strict";
import { test } from "node:test";
import { createPool, fromModule } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";
import { type Archivist, CANCELLED } from "../runtime/fixtures/archivist.ts";
import type settingsActor from "../runtime/fixtures/settings.ts";
import type { Settings } from "../runtime/fixtures/settings.ts";
import { fixture } from "../runtime/support.ts";
import { all, archive } from "./support.ts";

const settings = fromModule<typeof settingsActor>(fixture("settings.ts"));

test("a published message reaches every thread of a pool", async () => {
  await using world = await simulate({ seed: 1 });
  const pool = await createPool(world.system, settings, undefined, { size: 2 });
  assert.equal(await world.registry.publish("settings", "set", "new"), 2);
  assert.deepEqual(await Promise.all([pool.ask.open(100), pool.ask.open(100)]), ["new", "new"]);
});

test("a task can send a message to its own thread's actor", async () => {
  await using world = await simulate({ seed: 1 });
  const pool = await createPool(world.system, settings, undefined, { size: 1 });
  await pool.ask.setLater("new");
  assert.equal(await pool.ask.open(0), "new");
});

test("createPool() needs no argument for an actor that takes none", async () => {
  await using world = await simulate({ seed: 1 });
  const pool = await createPool(world.system, settings);
  assert.equal(await pool.ask.open(0), "old");
});

test("calls to a pool's name run as concurrent tasks", async () => {
  await using world = await simulate({ seed: 1 });
  await createPool(world.system, settings, undefined, { size: 2, name: "pool" });
  const { ask } = world.registry.via<Settings>("pool").with({ timeout: 1_500 });
  await assert.rejects(ask.fail(), RangeError);
  assert.deepEqual(await Promise.all([ask.open(1_000), ask.open(1_000)]), ["old", "old"]);
});

test("a call to a pool's name keeps its metadata, streams and cancellation", async (t) => {
  const { world, cues } = await archive(t, { name: "archive" });
  const ref = world.registry.via<Archivist>("archive");
  assert.deepEqual(await ref.with({ meta: { id: "7" } }).ask.meta(), { id: "7" });
  assert.deepEqual(await all(await ref.ask.rows(3)), [0, 1, 2]);
  await assert.rejects(ref.with({ timeout: 100 }).ask.fetch(10_000), { code: "timeout" });
  await world.advance(100);
  assert.equal(cues[CANCELLED], 1);
});
