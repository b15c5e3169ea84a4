import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { type EchoProtocol, spawnEcho, withSystem } from "../runtime/support.ts";

test("a call whose caller blocks during the lookup blames the lookup, not a backlog", async (t) => {
  const system = await withSystem(t);
  await spawnEcho(system, { name: "echo" });
  const call = system.registry.via<EchoProtocol>("echo").with({ timeout: 50 }).ask.say(1);
  const rejected = assert.rejects(call, {
    code: "timeout",
    delivered: "no",
    message: /^The lookup of the name "echo" timed out after 50 ms, so "say" was not sent/,
  });
  // Send the lookup, and then block as at a breakpoint.
  await new Promise((resolve) => process.nextTick(resolve));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
  await rejected;
});
