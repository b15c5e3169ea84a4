// A parent exits while a computation blocks the thread of its child.

import assert from "node:assert/strict";
import process from "node:process";
import { it } from "node:test";
import { actor } from "../../../src/actor.ts";
import { CrashReports } from "../../../src/actors/runtime/core/events/crash_reports.ts";
import { simulate } from "../../../src/testing.ts";

const SHARED = { pool: "shared" };
const ENDINGS = [["thread", "exit"], ["thread", "fail"], ["local", "fail"]];

let cleanups = 0;

const worker = actor((ctx, cleanup) => {
  const cleanUp = () => void cleanups++;
  if (cleanup === "onTerminate") ctx.onTerminate(cleanUp);
  if (cleanup === "signal") ctx.signal.addEventListener("abort", cleanUp);
  return {
    spawn: (placement, cleanup) => ctx.spawn(worker, cleanup, { placement }),
    work: () => ctx.sleep(100),
    exit: () => process.exit(1),
    fail: () => Promise.reject(new Error("a bug")),
    kill: () => ctx.kill(ctx.self),
  };
});

async function start(home) {
  const world = await simulate({ seed: 1, threads: { shared: { size: 1 } } });
  const parent = await world.system.spawn(worker, undefined, { placement: home });
  const seen = { isParentDown: false, cleanups: 0 };
  cleanups = 0;
  void world.system.down(parent).then(() => Object.assign(seen, { isParentDown: true, cleanups }));
  return {
    world,
    parent,
    seen,
    async endParentWhileBusy(busy, ending, ms) {
      busy.tell.work();
      await world.advance(50);
      world.world.hang(busy);
      parent.tell[ending]();
      await world.advance(ms);
    },
    [Symbol.asyncDispose]: world.close,
  };
}

for (const [home, ending] of [...ENDINGS, ["thread", "kill"], ["local", "kill"]]) {
  it(`${ending}() of a ${home} parent spares a thread in which another actor computes`, async () => {
    await using t = await start(home);
    await t.parent.ask.spawn(SHARED);
    const bystander = await t.world.system.spawn(worker, undefined, { placement: SHARED });
    await t.endParentWhileBusy(bystander, ending, 20_000);
    t.world.world.resume(bystander);
    await bystander.ask.work();
    assert.ok(t.seen.isParentDown);
  });

  it(`${ending}() of a ${home} parent terminates a shared thread that its child blocks`, async () => {
    await using t = await start(home);
    await t.world.system.spawn(worker, undefined, { placement: SHARED });
    await t.endParentWhileBusy(await t.parent.ask.spawn(SHARED), ending, 20_000);
    assert.ok(t.seen.isParentDown);
  });
}

for (const [home, ending] of ENDINGS) {
  it(`${ending}() of a ${home} parent does not wait for a busy child without cleanup`, async () => {
    await using t = await start(home);
    const helper = await t.parent.ask.spawn("thread");
    await helper.ask.spawn("thread", "onTerminate");
    await t.endParentWhileBusy(helper, ending, 1_000);
    assert.deepEqual(t.seen, { isParentDown: true, cleanups: 1 });
  });

  it(`${ending}() of a ${home} parent reports a busy child that is terminated`, async () => {
    await using t = await start(home);
    const reports = [];
    const reporter = new CrashReports((report) => reports.push(report));
    t.world.system.on("actor.stop_timeout", (event) => reporter.handleEvent(event));
    await t.parent.ask.spawn("thread");
    const busy = await t.parent.ask.spawn("thread");
    await t.endParentWhileBusy(busy, ending, 1_000);
    reporter.flush();
    assert.equal(reports.length, 1);
    assert.ok(reports[0].startsWith(`${busy.id} was killed in the middle of a computation`));
    assert.match(reports[0], /give the child an onTerminate/);
  });

  for (const cleanup of ["onTerminate", "signal"]) {
    it(`${ending}() of a ${home} parent waits for a busy child that uses ${cleanup}`, async () => {
      await using t = await start(home);
      const helper = await t.parent.ask.spawn("thread", cleanup);
      await t.endParentWhileBusy(helper, ending, 3_000);
      assert.equal(t.seen.isParentDown, false);
      t.world.world.resume(helper);
      await t.world.advance(500);
      assert.deepEqual(t.seen, { isParentDown: true, cleanups: 1 });
    });
  }
}
