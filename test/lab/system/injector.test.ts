import assert from "node:assert/strict";
import { test } from "node:test";
import { keyedRandom } from "../../../src/actor.ts";
import { injectSystemFault, resolveSystemFault } from "../../../src/lab/system/injector.ts";
import { archive } from "../../actors/pool/support.ts";

test("a scenario addresses a pool's workers by the pool's name or by their threads", async (t) => {
  const { world: { faults } } = await archive(t, { name: "mappers" });
  const { thread } = faults.actors().find(({ name }) => name === "mappers/1");
  const planned = { verb: "pause", who: ["mappers/0", thread] };
  const fault = resolveSystemFault(faults.actors(), undefined, planned, undefined, keyedRandom(1));
  await injectSystemFault(faults, fault, true);
  const paused = faults.active().flatMap(({ actors }) => actors);
  assert.deepEqual(paused.sort(), ["mappers/0", "mappers/1"]);
});
