// Calls by name that wait for their receiver, come back from it, or outlive their sender.

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { describe, it } from "node:test";
import { actor, child, supervisor, transfer } from "../../../src/actor.ts";
import { postgresLeases, singleton } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";

const tenant = new AsyncLocalStorage();

function defineLog(lines) {
  return actor((ctx) => ({
    async add(line, ms = 0) {
      if (ms > 0) await ctx.sleep(ms);
      if (line === "bad") throw new Error("a bad line");
      lines.push(line);
    },
    addTenant: () => void lines.push(tenant.getStore()),
    addOffset: ({ offset }, bytes) => void lines.push([offset, bytes.byteLength]),
    count: () => lines.length,
  }));
}

async function start(createChild) {
  const [lines, deadLetters] = [[], []];
  const root = supervisor({}, [createChild(defineLog(lines))]);
  const world = await simulate({ seed: 1, root });
  world.system.on("deadletter", ({ data }) => void deadLetters.push(data.why));
  const log = world.registry.via("log").with({ timeout: 60_000 });
  return { world, log, lines, deadLetters, [Symbol.asyncDispose]: world.close };
}

const startLog = (options = {}) =>
  start((definition) => child({ id: "log", name: "log", start: definition, ...options }));

describe("a call that waits for a name", () => {
  it("has copied its arguments and detached its buffers", async () => {
    await using t = await startLog();
    const header = { offset: 0 };
    for (; header.offset < 30; header.offset += 10) {
      const buffer = new ArrayBuffer(10);
      t.log.tell.addOffset(header, transfer(buffer));
      assert.ok(buffer.detached);
    }
    await t.log.ask.count();
    assert.deepEqual(t.lines, [[0, 10], [10, 10], [20, 10]]);
  });

  it("keeps its own async context, also behind a crash", async () => {
    await using t = await startLog();
    tenant.run("ada", () => t.log.tell.addTenant());
    tenant.run("bob", () => t.log.tell.add("bad"));
    for (const name of ["cy", "di"]) tenant.run(name, () => t.log.tell.addTenant());
    await t.log.ask.count();
    assert.deepEqual(t.lines, ["ada", "cy", "di"]);
  });

  it("reaches the successor if it is an ask that left while the thread was exiting", async () => {
    await using t = await startLog({ placement: "thread" });
    await t.log.ask.count();
    for (let i = 0; i < 700; i++) t.log.tell.add(i < 5 ? "bad" : i);
    assert.equal(await t.log.ask.count(), 695);
  });

  for (const [placement, isRepeated] of [["local", true], ["thread", false]]) {
    it(`is ${isRepeated ? "" : "not "}repeated with its buffer for the placement ${placement}`, async () => {
      await using t = await startLog({ placement });
      await t.log.ask.count();
      t.log.tell.add("bad");
      const answer = t.log.ask.addOffset({ offset: 1 }, transfer(new ArrayBuffer(4)));
      if (isRepeated) await answer;
      else await assert.rejects(answer, { code: "noproc", delivered: "no" });
      assert.deepEqual(t.lines, isRepeated ? [[1, 4]] : []);
    });
  }
});

describe("the tells of a thread that has exited", () => {
  async function sendAndExit({ world }, first) {
    const job = actor((ctx) => ({
      run() {
        const { tell } = ctx.registry.via("log");
        tell.add(first, 1_000);
        tell.add("second");
        tell.addOffset({ offset: 3 }, transfer(new ArrayBuffer(4)));
      },
    }));
    const ref = await world.spawn(job, undefined, { placement: "thread" });
    await ref.ask.run();
    await world.system.stop(ref);
    await world.advance(500);
  }

  for (const placement of ["local", "thread"]) {
    it(`reach the successor of a receiver with the placement ${placement}`, async () => {
      await using t = await startLog({ placement });
      await sendAndExit(t, "bad");
      assert.equal(await t.log.ask.count(), 2);
      assert.deepEqual([t.lines, t.deadLetters], [["second", [3, 4]], []]);
    });
  }

  it("are reported if the receiver's thread is killed", async () => {
    await using t = await startLog({ placement: "thread" });
    await sendAndExit(t, "first");
    await t.world.faults.crash("log");
    await t.world.advance(5_000);
    assert.deepEqual([t.lines, t.deadLetters], [[], ["lost", "lost"]]);
  });
});

describe("the tells to a singleton", () => {
  // A simulation uses its own store.
  const lease = postgresLeases({ query: () => Promise.reject(new Error("never called")) });
  const startSingleton = () => start((start) => singleton({ name: "log", start, lease }));

  it("are handled before a shutdown, even if they outlast the instance's shutdown time", async () => {
    await using t = await startSingleton();
    await t.log.ask.count();
    for (let i = 0; i < 20; i++) t.log.tell.add(i, 1_000);
    await t.world.system.shutdown({ timeout: 60_000 });
    assert.deepEqual([t.lines.length, t.deadLetters], [20, []]);
  });

  it("make a shutdown reject if no leader is elected in time", async () => {
    await using t = await startSingleton();
    for (let i = 0; i < 20; i++) t.log.tell.add(i);
    await t.world.advance(10);
    const expected = { code: "tells_dropped", count: 20 };
    await assert.rejects(t.world.system.shutdown({ timeout: 100 }), expected);
  });

  it("reach the next router if their router is killed", async () => {
    await using t = await startSingleton();
    for (let i = 0; i < 3; i++) t.log.tell.add(i);
    await t.world.advance(10);
    await t.world.system.kill(await t.world.registry.waitFor("log"));
    await t.log.ask.count();
    assert.deepEqual([t.lines, t.deadLetters], [[0, 1, 2], []]);
  });
});

it("an actor's exit waits for its tell, also behind another actor's lookup", async () => {
  await using world = await simulate();
  const lines = [];
  const sender = actor((ctx) => ({
    report: (line) => ctx.registry.via("log").tell.add(line),
    reportAndStop(line) {
      this.report(line);
      ctx.stop();
    },
  }));
  const [first, second] = [await world.system.spawn(sender), await world.system.spawn(sender)];
  const log = actor((ctx) => {
    ctx.monitor(second, () => void lines.push("exit"));
    return { add: (line) => void lines.push(line) };
  });
  await world.spawn(log, undefined, { name: "log" });
  first.tell.report("first");
  second.tell.reportAndStop("second");
  await world.advance(1_000);
  assert.deepEqual(lines, ["first", "second", "exit"]);
});
