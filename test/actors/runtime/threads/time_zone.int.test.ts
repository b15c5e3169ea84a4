import assert from "node:assert/strict";
import { test } from "node:test";
import { fromModule } from "../../../../src/actor.ts";
import { fixture, withSystem } from "../support.ts";

test("a thread's TZ must be the time zone of the process", async (t) => {
  const system = await withSystem(t);
  const spawn = (TZ) =>
    system.spawn(fromModule(fixture("echo.ts")), "", {
      placement: "thread",
      worker: { env: { TZ } },
    });
  const own = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  for (const other of [own === "Asia/Tokyo" ? "UTC" : "Asia/Tokyo", "no zone"]) {
    await assert.rejects(spawn(other), { code: "invalid_option", message: /worker\.env\.TZ/ });
  }
  assert.equal(await (await spawn(own)).ask.say("hello"), "hello");
});
