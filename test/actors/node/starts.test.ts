import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, fromModule, refuse } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";
import { fixture } from "../runtime/support.ts";

test("the exit of a failed start says whether init has declined on purpose", async () => {
  await using world = await simulate();
  const declined = [];
  world.system.on("actor.exited", ({ data }) => declined.push(data.declined));
  await assert.rejects(world.system.spawn(actor(() => refuse("closed", "The shop is closed"))));
  await assert.rejects(world.system.spawn(actor(() => JSON.parse("{"))));
  assert.deepEqual(declined, [true, undefined]);
});

test("the start of an unnamed actor names its module", async () => {
  await using world = await simulate();
  const modules = [];
  world.system.on("actor.started", ({ data }) => modules.push(data.module));
  await world.system.spawn(fromModule(fixture("tenant.ts")));
  assert.deepEqual(modules, ["module tenant"]);
});

test("a stop of an actor that has died reports noproc, also before its names are free", async () => {
  await using world = await simulate();
  const ref = await world.system.spawn(actor(() => ({})), undefined, { name: "brief" });
  const reasons = await Promise.all([world.system.kill(ref), world.system.stop(ref)]);
  assert.deepEqual(reasons.map(({ kind }) => kind), ["killed", "noproc"]);
});
