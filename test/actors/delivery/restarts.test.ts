// The restarts that queued tells cause, and the actors that may receive those tells.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, child, supervisor } from "../../../src/actor.ts";
import { CrashReports } from "../../../src/actors/runtime/core/events/crash_reports.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

async function start(options, flags = {}) {
  const [handled, events] = [[], []];
  const importer = actor((ctx) => ({
    async add(line) {
      if (line === "throw") throw new Error("a bad line");
      if (line === "stop") ctx.stop();
      await ctx.sleep(line === "hang" ? 60_000 : 1);
      handled.push(line);
    },
  }));
  const spec = child({ id: "importer", name: "importer", start: importer, ...options });
  const world = await simulate({
    seed: 1,
    root: supervisor({ intensity: 3, periodMs: 5_000, ...flags }, [spec]),
    onEvent: (event) => void events.push(event),
  });
  const { ask, tell } = world.registry.via("importer");
  await ask.add("first");
  const list = (kind) => events.filter((event) => event.kind === kind).map(({ data }) => data);
  return { world, tell, handled, list, [Symbol.asyncDispose]: world.close };
}

for (const placement of ["local", "thread"]) {
  describe(`with the placement ${placement}`, () => {
    for (const bad of ["throw", "stop", "hang"]) {
      it(`a burst of tells that ${bad} counts as one restart, and only crashes back off`, async () => {
        const backoff = { min: 100, max: 30_000, randomFactor: 0 };
        await using t = await start(
          { placement, backoff, handlerTimeout: 20 },
          { periodMs: 9_000 },
        );
        for (let i = 0; i < 6; i++) t.tell.add(bad);
        t.tell.add("good");
        await t.world.advance(8_000);
        assert.deepEqual(t.handled, ["first", "good"]);
        const restarts = t.list("supervisor.restart");
        assert.deepEqual(restarts.map(({ attempt }) => attempt), [1, 1, 1, 1, 1, 1]);
        const delays = bad === "stop" ? Array(6).fill(100) : [100, 200, 400, 800, 1_600, 3_200];
        assert.deepEqual(restarts.map(({ delay }) => delay), delays);
      });
    }

    it("an endless stream of bad tells reaches the limit, even if it outruns the restarts", async () => {
      await using t = await start({ placement, handlerTimeout: 100 }, { periodMs: 350 });
      for (let i = 0; i < 200 && t.list("supervisor.gave_up").length === 0; i++) {
        t.tell.add("hang");
        await t.world.advance(50);
      }
      assert.ok(t.list("supervisor.gave_up").length > 0);
    });

    it("an unrelated actor with the same name gets none of the queued tells", async () => {
      await using world = await simulate({ seed: 1 });
      const [handled, deadLetters] = [[], []];
      const till = actor((ctx) => ({
        add: (item) => ctx.sleep(10).then(() => handled.push(item)),
      }));
      world.system.on("deadletter", ({ data }) => void deadLetters.push(data.method));
      const first = await world.spawn(till, undefined, { name: "till", placement });
      for (const item of ["tea", "jam", "rye"]) world.registry.via("till").tell.add(item);
      await world.advance(5);
      await world.system.stop(first);
      await world.spawn(till, undefined, { name: "till", placement });
      await world.advance(1_000);
      assert.deepEqual(handled.slice(1), []);
      assert.deepEqual(deadLetters, ["add", "add"]);
    });

    it("a shutdown during a backoff counts the waiting tells, but no later ones", async () => {
      await using t = await start({ placement, backoff: { min: 60_000, max: 60_000 } });
      for (const line of ["throw", "a", "b"]) t.tell.add(line);
      await t.world.advance(100);
      const shutdown = t.world.system.shutdown();
      await t.world.advance(1);
      t.tell.add("late");
      await assert.rejects(shutdown, { code: "tells_dropped", count: 2 });
      assert.deepEqual(t.list("deadletter").map(({ shutdown }) => shutdown), [
        true,
        true,
        undefined,
      ]);
    });

    it("a tell that a full mailbox has dropped does not reach the successor", async () => {
      await using t = await start({ placement, mailbox: { capacity: 2 } });
      for (const line of ["throw", "a", "b"]) t.tell.add(line);
      await t.world.advance(1_000);
      assert.deepEqual(t.handled, ["first", "a"]);
      assert.deepEqual(t.list("deadletter").map(({ why }) => why), ["full"]);
    });

    it("a child's tells that its parent's stop drops are reported in one warning", async () => {
      const [reports, whys] = [[], []];
      const reporter = new CrashReports((report) => reports.push(report));
      await using world = await simulate({
        seed: 1,
        onEvent: (event) => reporter.handleEvent(event),
      });
      world.system.on("deadletter", ({ data }) => void whys.push(data.why));
      const writer = actor((ctx) => ({ write: () => ctx.sleep(400) }));
      const parent = await world.spawn(actor((ctx) => ({
        async export() {
          const { tell } = await ctx.spawn(writer, undefined, { placement });
          for (let row = 0; row < 5; row++) tell.write();
          ctx.stop();
        },
      })));
      parent.tell.export();
      await world.advance(5_000);
      assert.deepEqual(whys, ["parent_exited", "parent_exited"]);
      assert.equal(reports.filter((report) => /link: false/.test(report)).length, 1);
    });

    it("a crash runs the cleanups of children and grandchildren", async () => {
      await using world = await simulate({ seed: 1 });
      const cleaned = [];
      const level = actor(async (ctx, depth) => {
        ctx.onTerminate(() => void cleaned.push(depth));
        if (depth < 3) await ctx.spawn(level, depth + 1, { placement });
        return { fail: () => Promise.reject(new Error("a bug")) };
      });
      const top = await world.spawn(level, 0);
      top.tell.fail();
      await world.system.down(top);
      assert.deepEqual(cleaned, [0, 1, 2, 3]);
    });

    it("the option shutdown limits the wait of a restart for a grandchild's cleanup", async () => {
      const level = actor(async (ctx, depth) => {
        if (depth === 2) ctx.onTerminate(() => new Promise(() => {}));
        else await ctx.spawn(level, depth + 1, { placement });
        return { ping() {}, fail: () => Promise.reject(new Error("a bug")) };
      });
      const top = child({ id: "top", name: "top", start: level, args: 0, shutdown: 300 });
      await using world = await simulate({ seed: 1, root: supervisor({}, [top]) });
      const { ask } = world.registry.via("top");
      const crashedAt = world.now;
      await assert.rejects(ask.fail());
      await ask.ping();
      assert.ok(world.now - crashedAt < 1_000, `${world.now - crashedAt} ms`);
    });
  });
}

it("a tell that a partition has dropped does not reach a later successor", async () => {
  await using t = await start({ placement: "thread" });
  const talker = actor((ctx) => ({ say: (line) => ctx.registry.via("importer").tell.add(line) }));
  const { ask } = await t.world.spawn(talker, undefined, { name: "talker", placement: "thread" });
  await ask.say("before");
  await t.world.advance(100);
  await t.world.faults.partition([["talker"], ["importer"]]);
  await ask.say("during");
  await t.world.advance(200);
  await t.world.faults.undoAll();
  t.tell.add("throw");
  await t.world.advance(1_000);
  assert.deepEqual(t.handled, ["first", "before"]);
});

it("an ask by name rejects if its caller's thread exits during the lookup", async () => {
  await using t = await start({});
  const codes = [];
  const caller = actor((ctx) => ({
    call() {
      ctx.registry.via("importer").ask.add("late").catch(({ code }) => codes.push(code));
      ctx.stop();
    },
  }));
  (await t.world.spawn(caller, undefined, { placement: "thread" })).tell.call();
  await t.world.advance(1_000);
  assert.deepEqual(codes, ["aborted"]);
});

costly.test("a kill ends a chain of 1,500 children", async () => {
  await using world = await simulate({ seed: 1 });
  const link = actor((ctx) => ({ extend: () => ctx.spawn(link) }));
  const top = await world.spawn(link);
  let last = top;
  for (let depth = 0; depth < 1_500; depth++) last = await last.ask.extend();
  await world.system.kill(top);
  await assert.rejects(last.ask.extend(), { code: "noproc" });
});
