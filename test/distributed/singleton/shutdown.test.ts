// The tells to a singleton on connected machines, one of which shuts down.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, singleton, supervisor } from "../../../src/mod.ts";
import { costly } from "../../support/costly.ts";
import { Machines } from "./machines.ts";

const VOTERS = ["a", "b", "c"];

function defineLog(lines: unknown[], handlingMs: number) {
  return actor((ctx) => ({
    async add(line: unknown) {
      await ctx.sleep(handlingMs);
      lines.push(line);
    },
  }));
}

const elect = (start: ReturnType<typeof defineLog>) =>
  singleton({ name: "log", start, voters: VOTERS, folder: "/state", local: false });

for (const timeout of [10_000, Infinity]) {
  test(`a singleton without a leader leaves time for other tells (timeout: ${timeout})`, async () => {
    using machines = new Machines(["a"]);
    const lines: unknown[] = [];
    const buffer = actor((ctx) => {
      ctx.onTerminate(() => [1, 2, 3].forEach((line) => ctx.registry.via("file").tell.add(line)));
      return {};
    });
    const root = supervisor({}, [
      child({ id: "file", name: "file", start: defineLog(lines, 100) }),
      child({ id: "buffer", start: buffer }),
      elect(defineLog([], 0)),
    ]);
    const { system } = await machines.start("a", { root });
    system.registry.via("log").tell.add(0);
    await assert.rejects(system.shutdown({ timeout }), { code: "tells_dropped", count: 1 });
    assert.deepEqual(lines, [1, 2, 3]);
  });
}

costly.test("a leader that shuts down reports the tells that were on their way to it", async () => {
  using machines = new Machines(VOTERS);
  const [lines, reports]: [unknown[], string[]] = [[], []];
  const root = supervisor({}, [elect(defineLog(lines, 0))]);
  const onCrash = (text: string) => void reports.push(text);
  const running = new Map();
  for (const name of VOTERS) running.set(name, await machines.start(name, { root, onCrash }));
  await running.get("a").system.registry.via("log").ask.add("first");
  const leader = machines.events.findLast(({ kind }) => kind === "singleton.elected")!.data.voter;
  const { tell } = running.get(VOTERS.find((name) => name !== leader)).system.registry.via("log");
  machines.network.latency = 10;
  let stopped;
  for (let line = 0; line < 40; line++) {
    tell.add(line);
    await machines.world.advance(5);
    if (line === 20) stopped = running.get(leader).system.shutdown();
  }
  await stopped;
  await machines.world.advance(1_000);
  assert.ok(lines.length < 41, "the test needs a tell that arrives too late");
  assert.equal(reports.length, 1);
  assert.match(reports[0]!, /^The tell "add" to a singleton was dropped/);
});

for (const count of [0, 3]) {
  test(`a shutdown counts the ${count} tells that wait for a starting instance`, async () => {
    const slow = actor(async (ctx) => {
      ctx.self.tell.add("its own loop");
      await ctx.sleep(4_000);
      return { add() {} };
    });
    using machines = new Machines(["a"]);
    const root = supervisor({}, [
      singleton({ name: "log", start: slow, voters: ["a"], folder: "/state" }),
    ]);
    const { system } = await machines.start("a", { root });
    for (let line = 0; line < count; line++) system.registry.via("log").tell.add(line);
    await machines.world.advance(1_000);
    if (count === 0) await system.shutdown();
    else await assert.rejects(system.shutdown(), { code: "tells_dropped", count });
  });
}
