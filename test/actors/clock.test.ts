import assert from "node:assert/strict";
import { test } from "node:test";
import { timerHandle, withTimeout } from "../../src/actors/clock.ts";

test("withTimeout() cancels its timer after an abort, although the work is pending", async () => {
  const timers = new Set();
  const clock = {
    setTimeout(fn) {
      timers.add(fn);
      return timerHandle(() => timers.delete(fn));
    },
  };
  const abort = new AbortController();
  const waiting = withTimeout(clock, new Promise(() => {}), { ms: 1_000, signal: abort.signal });
  assert.equal(timers.size, 1);
  abort.abort(new Error("cancelled"));
  await assert.rejects(waiting, /cancelled/);
  assert.equal(timers.size, 0);
});
