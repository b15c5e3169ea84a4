import assert from "node:assert/strict";
import { it } from "node:test";
import { actor, child, createSystem, dynamicSupervisor, supervisor } from "../../../src/mod.ts";
import { BLOCKING_CLEANUP } from "./fixtures/blocking_cleanup.ts";
import { countCleanups } from "./many_children.ts";

it("the shutdown time of an idle child begins with its cleanup", async () => {
  assert.equal(await countCleanups(200, "local"), 200);
});

it("idle children that wait for their turn leave time for an earlier sibling", async () => {
  let hasClosed = false;
  const database = actor((ctx) => {
    ctx.onTerminate(() => void (hasClosed = true));
    return {};
  });
  const sessions = dynamicSupervisor({}, { start: BLOCKING_CLEANUP, shutdown: 500 });
  const root = supervisor({}, [
    child({ id: "database", start: database }),
    child({ id: "sessions", name: "sessions", start: sessions }),
  ]);
  await using system = await createSystem({ root, onCrash: false });
  // Together, the cleanups take longer than the shutdown's default timeout.
  const cleanups = new Int32Array(new SharedArrayBuffer(4));
  for (let i = 0; i < 1_100; i++) await system.registry.via("sessions").ask.startChild(cleanups);
  await system.shutdown();
  assert.ok(hasClosed);
});
