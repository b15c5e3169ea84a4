import assert from "node:assert/strict";
import { test } from "node:test";
import { Limits, MessagePacer } from "../../../src/keys/keeper/limits.ts";
import { Timing } from "../../../src/keys/keeper/timing.ts";
import fc from "../../support/fast_check.ts";
import { runInVirtualTime } from "../../support/virtual_time.ts";

test("Limits admits every attempt within half of maxActive, and loses no slot", () => {
  const attempt = fc.tuple(fc.nat(9), fc.boolean(), fc.constantFrom(1, 300, 20_000));
  const check = (attempts) =>
    runInVirtualTime(async (ctx) => {
      const limits = new Limits(new Timing(ctx), 8);
      const running = [];
      await Promise.all(attempts.map(async ([key, isRetry, ms]) => {
        const release = await limits.admit(`${key}`, isRetry);
        running.push(key);
        assert.ok(new Set(running).size <= 4);
        await ctx.sleep(ms);
        running.splice(running.indexOf(key), 1);
        release();
      }));
      for (const key of "001234") void limits.admit(key, false).then(() => running.push(key));
      await ctx.sleep(4_900);
      assert.equal(running.join(""), "001");
      await ctx.sleep(200);
      assert.equal(running.join(""), "00123");
    });
  const attempts = fc.array(attempt, { size: "medium" });
  return fc.assert(fc.property(attempts, check), { numRuns: 20 });
});

test("Pacer runs quick tasks together and slow tasks alone, in order", () =>
  runInVirtualTime(async (ctx) => {
    const pacer = new MessagePacer();
    async function countRunning(durations) {
      const counts = [];
      let running = 0;
      await Promise.all(durations.map((ms, n) =>
        pacer.run("a", ctx.clock, async () => {
          assert.equal(counts.push(++running), n + 1);
          await ctx.sleep(ms);
          running--;
        })
      ));
      return counts;
    }
    const [quick, slow] = [new Array(300).fill(400), new Array(150).fill(600)];
    assert.equal(Math.max(...await countRunning(quick)), 128);
    assert.equal(Math.max(...await countRunning(slow)), 1);
    assert.equal((await countRunning([...quick, ...slow])).at(-1), 1);
  }));
