import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, child, keyed, supervisor } from "../../../src/actor.ts";
import { CrashReports } from "../../../src/actors/runtime/core/events/crash_reports.ts";
import { simulate } from "../../../src/testing.ts";

const CLEANUP_MS = 20_000;

const slow = actor((ctx) => {
  ctx.onTerminate(() => new Promise((resolve) => ctx.clock.setTimeout(resolve, CLEANUP_MS)));
  return {
    id: () => ctx.self.id,
    wait: (ms) => ctx.sleep(ms),
    stop: () => ctx.stop(),
    fail() {
      throw new Error("a bug");
    },
  };
});

async function start(spec, name = "a") {
  const reports = [];
  const reporter = new CrashReports((report) => reports.push(report));
  const world = await simulate({
    seed: 1,
    root: supervisor({}, [spec]),
    threads: { shared: { size: 1 } },
    onEvent: (event) => reporter.handleEvent(event),
  });
  const ref = world.system.registry.via(name);
  const first = await ref.ask.id();
  return {
    world,
    ref,
    count(pattern) {
      reporter.flush();
      return reports.filter((report) => pattern.test(report)).length;
    },
    isReplaced: () => ref.with({ timeout: 100 }).ask.id().then((id) => id !== first, () => false),
    [Symbol.asyncDispose]: world.close,
  };
}

for (const placement of ["local", "thread", { pool: "shared" }]) {
  const spec = (options) => child({ id: "a", name: "a", start: slow, placement, ...options });

  describe(`a child with the placement ${JSON.stringify(placement)}`, () => {
    it("reports its crash once, before the cleanup that shutdown limits", async () => {
      await using t = await start(spec({ shutdown: 1_000 }));
      t.ref.tell.fail();
      await t.world.advance(100);
      assert.equal(t.count(/crashed: Error: a bug/), 1);
      assert.equal(await t.isReplaced(), false);
      await t.world.advance(2_000);
      assert.equal(await t.isReplaced(), true);
      assert.equal(t.count(/crashed/), 1);
      assert.equal(t.count(/killed before onTerminate/), 1);
    });

    it("gets five seconds for its cleanup after a crash, despite brutal_kill", async () => {
      await using t = await start(spec({ shutdown: "brutal_kill" }));
      t.ref.tell.fail();
      await t.world.advance(4_500);
      assert.equal(await t.isReplaced(), false);
      await t.world.advance(1_500);
      assert.equal(await t.isReplaced(), true);
    });

    for (const [how, options] of [["fail", {}], ["stop", { shutdown: 1_000 }]]) {
      it(`finishes its cleanup after ${how}() with ${JSON.stringify(options)}`, async () => {
        await using t = await start(spec(options));
        t.ref.tell[how]();
        await t.world.advance(4_900);
        assert.equal(t.count(/has not finished/), 0);
        await t.world.advance(200);
        assert.equal(t.count(/^a \(.*has not finished onTerminate after 5000 ms/), 1);
        await t.world.advance(CLEANUP_MS);
        assert.equal(await t.isReplaced(), true);
        assert.equal(t.count(/killed/), 0);
        assert.equal(t.count(/crashed/), how === "fail" ? 1 : 0);
      });
    }

    it("is restarted only if one method exceeds handlerTimeout", async () => {
      await using t = await start(spec({ handlerTimeout: 1_000 }));
      await Promise.all([t.ref.ask.wait(900), t.ref.ask.wait(900)]);
      assert.equal(await t.isReplaced(), false);
      const [hung, queued] = await Promise.allSettled([t.ref.ask.wait(1e6), t.ref.ask.id()]);
      assert.deepEqual([hung.reason?.code, queued.status], ["noproc", "fulfilled"]);
      assert.equal(await t.isReplaced(), true);
      assert.equal(t.count(/blocked in "wait" for 1000 ms and is killed/), 1);
    });
  });
}

it("the shutdown option of keyed() limits a key's cleanup after a crash", async () => {
  await using t = await start(keyed({ name: "a", start: slow, shutdown: 1_000 }), "a/1");
  t.ref.tell.fail();
  await t.world.advance(3_000);
  assert.equal(await t.isReplaced(), true);
});

it("child() rejects an invalid handlerTimeout", () => {
  assert.throws(
    () => child({ id: "a", start: slow, handlerTimeout: 0 }),
    /handlerTimeout of child/,
  );
});
