import assert from "node:assert/strict";
import { describe, it } from "node:test";
import timers from "node:timers/promises";
import nodeUtil from "node:util";
import { inActor } from "./in_actor.ts";

// deno-lint-ignore no-explicit-any -- the types of Node.js lack both functions
const util: any = nodeUtil;
const skip = !("debounce" in util) && "the runtime lacks it";

/**
 * Calls a limited function after each of `pauses`, with its index. Returns `index@time` for each run
 * of the original function, and the outcome of each call.
 */
function callAfter(pauses: number[], limit: (fn) => (index: number) => Promise<unknown>) {
  return inActor(async () => {
    const [start, runs] = [performance.now(), [] as string[]];
    const limited = limit((index) => {
      runs.push(`${index}@${Math.round((performance.now() - start) / 100) / 10}`);
      return timers.setTimeout(500, index);
    });
    const calls: Promise<unknown>[] = [];
    for (const [index, ms] of pauses.entries()) {
      if (ms > 0) await timers.setTimeout(ms);
      calls.push(limited(index).catch((error) => error.code));
    }
    const outcomes = await Promise.all(calls);
    return [runs.join(" "), outcomes.join(" ")];
  });
}

describe("util.debounce() in an actor", { skip }, () => {
  const debounce = (options) =>
    callAfter([0, 600, 600, 5_000], (fn) => util.debounce(fn, 1_000, options));

  it("runs the latest call after a pause in virtual time", async () => {
    assert.deepEqual(await debounce({}), ["2@2.2 3@7.2", "2 2 2 3"]);
    assert.deepEqual(await debounce({ leading: true }), ["0@0 2@2.2 3@6.2", "0 2 2 3"]);
    assert.equal((await debounce({ rejectOnCancel: true }))[1], "ABORT_ERR ABORT_ERR 2 3");
  });

  it("can be flushed, canceled and aborted, and rejects invalid arguments", () =>
    inActor(async () => {
      const controller = new AbortController();
      const double = util.debounce((n) => 2 * n, 1e6, { signal: controller.signal });
      const first = double(1);
      assert.deepEqual([double.pending, double.pendingCount], [first, 1]);
      double.flush();
      assert.deepEqual([double.pending, await first], [null, 2]);
      const second = double(2);
      double.cancel("bored");
      await assert.rejects(second, { name: "AbortError", cause: "bored" });
      const third = double(3);
      controller.abort("closed");
      await assert.rejects(third, { cause: "closed" });
      await assert.rejects(double(4), { cause: "closed" });
      assert.throws(() => util.debounce(() => {}, -1), { code: "ERR_OUT_OF_RANGE" });
    }));
});

describe("util.throttle() in an actor", { skip }, () => {
  const throttle = (options) =>
    callAfter([0, 800, 0, 0], (fn) => util.throttle(fn, 2, 1_000, options));

  it("limits the calls in each interval of virtual time", async () => {
    assert.deepEqual(await throttle({}), ["0@0 1@0.8 2@1 3@1", "0 1 2 3"]);
    assert.equal((await throttle({ strict: true }))[0], "0@0 1@0.8 2@1 3@1.8");
    assert.equal((await throttle({ concurrency: 1 }))[0], "0@0 1@0.8 2@1.3 3@1.8");
  });

  it("starts afresh in a later world, if a shared module keeps it", async () => {
    let kept;
    for (const _world of [1, 2]) {
      const seconds = await inActor(async () => {
        kept ??= util.throttle((ms) => timers.setTimeout(ms), 1, 1_000, { concurrency: 1 });
        await Promise.all([kept(1), kept(1)]);
        // One call is still running, and another is waiting, when the world closes.
        void [kept(1e9), kept(1)];
        await timers.setTimeout(2_000);
        return Math.round(performance.now() / 1_000);
      });
      assert.equal(seconds, 3);
    }
  });

  it("drops the calls that may not wait", async () => {
    assert.equal((await throttle({ overflow: "drop" }))[1], "0 1 ERR_THROTTLED ERR_THROTTLED");
    assert.equal((await throttle({ maxPending: 1 }))[1], "0 1 2 ERR_THROTTLED");
  });
});
