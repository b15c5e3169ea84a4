import assert from "node:assert/strict";
import { test } from "node:test";
import { Batcher } from "../../../src/keys/replicas/database/batcher.ts";
import fc from "../../support/fast_check.ts";
import { runInVirtualTime } from "../../support/virtual_time.ts";

const [INVALID, LOCKED, DOWN] = ["23505", "55P03", "ECONNRESET"];

/** An item with a `code` fails every request that contains it for `ms`. */
const items = fc.array(
  fc.constantFrom(
    {},
    { size: 2 ** 21 },
    { pause: 50 },
    { code: INVALID, ms: Infinity },
    { code: LOCKED, ms: Infinity },
    { code: LOCKED, ms: 500 },
    { code: DOWN, ms: 500 },
  ),
  { maxLength: 40, size: "max" },
);

test("Batcher runs each item once, and fails only those that keep failing", () => {
  const check = (items, maxResults) =>
    runInVirtualTime(async (ctx) => {
      const { clock, signal } = ctx;
      const host = { clock, yield: (resume) => clock.setTimeout(resume, 0) };
      const [began, done, warnings, outcomes] = [clock.now(), [], new Set(), []];
      let [running, wasDown] = [0, false];
      const options = { host, signal, patienceMs: 10_000, warn: ({ code }) => warnings.add(code) };
      // A failed assertion in a request appears among the warnings.
      const batcher = new Batcher(options, async (batch) => {
        assert.ok(running === 0 && batch.length > 0);
        assert.ok(batch.filter((n) => items[n].size).length <= 2);
        running++;
        await ctx.sleep(1);
        running--;
        const failing = batch.map((n) => items[n]).find(({ ms }) => clock.now() - began < ms);
        wasDown ||= failing?.code === DOWN;
        if (failing) throw failing;
        done.push(...batch.slice(0, maxResults));
        return batch.slice(0, maxResults);
      });
      for (const [n, { size = 0, pause }] of items.entries()) {
        outcomes.push(batcher.add(n, size).catch(({ code }) => code));
        if (pause) await ctx.sleep(pause);
      }
      const expected = items.map(({ code, ms }, n) => ms === Infinity ? code : n);
      assert.deepEqual(await Promise.all(outcomes), expected);
      assert.deepEqual(done.sort((a, b) => a - b), expected.filter(Number.isInteger));
      const problems = [expected.includes(LOCKED) && LOCKED, wasDown && DOWN];
      assert.deepEqual(warnings, new Set(problems.filter(Boolean)));
    });
  return fc.assert(fc.property(items, fc.constantFrom(3, Infinity), check), { numRuns: 20 });
});

test("on a busy thread, Batcher delays an item by only one iteration of the event loop", () =>
  runInVirtualTime(async (ctx) => {
    const { clock, signal } = ctx;
    const host = { clock, yield: (resume) => clock.setTimeout(resume, 1) };
    const batcher = new Batcher({ host, signal, patienceMs: 1_000, warn() {} }, async (batch) => {
      await ctx.sleep(20);
      return batch;
    });
    const began = clock.now();
    for (let n = 0; n < 10; n++) await batcher.add(n, 1);
    assert.equal(clock.now() - began, 10 * (20 + 1));
  }));
