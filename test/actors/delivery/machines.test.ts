// Calls by name to another machine, when the receiver restarts or a machine leaves.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, supervisor } from "../../../src/actor.ts";
import { Processes } from "../../distributed/net/simulated_processes.ts";

async function connect() {
  const processes = new Processes();
  const [heard, lost] = [[], []];
  const listener = actor((ctx) => ({
    async say(text) {
      if (text !== "crash") return void heard.push(text);
      await ctx.sleep(20);
      throw new Error("a bad message");
    },
  }));
  const backoff = { min: 200, max: 200 };
  const root = supervisor({}, [child({ id: "a", name: "chat.server", start: listener, backoff })]);
  const { system: server } = await processes.start("server", [], (system) => system.spawn(root));
  const { system: client } = await processes.start("client", ["server:1"]);
  await client.registry.waitFor("chat.server");
  client.on("deadletter", ({ data }) => void lost.push([data.why, data.count]));
  processes.network.latency = 5;
  const remote = client.registry.via("chat.server");
  const dispose = () => processes[Symbol.dispose]();
  return { processes, server, client, remote, heard, lost, [Symbol.dispose]: dispose };
}

test("an ask that is aborted during a restart does not reach the successor", async () => {
  using t = await connect();
  const controller = new AbortController();
  t.remote.tell.say("crash");
  const aborted = t.remote.with({ signal: controller.signal }).ask.say("aborted");
  const kept = t.remote.ask.say("kept");
  await t.processes.advance(70);
  controller.abort();
  await assert.rejects(aborted, { code: "aborted" });
  await kept;
  assert.deepEqual(t.heard, ["kept"]);
});

test("an ask that waits for a restart rejects with noproc if its machine leaves", async () => {
  using t = await connect();
  t.remote.tell.say("crash");
  const rejected = assert.rejects(t.remote.ask.say("late"), { code: "noproc", delivered: "no" });
  await t.processes.advance(70);
  await t.server.shutdown({ timeout: 100 });
  await rejected;
});

for (const leaver of ["server", "client"]) {
  test(`handled tells are not reported as lost when the ${leaver} shuts down`, async () => {
    using t = await connect();
    for (const text of ["one", "two", "crash"]) t.remote.tell.say(text);
    await t.processes.advance(400);
    await t[leaver].shutdown();
    await t.processes.advance(400);
    assert.deepEqual([t.heard, t.lost], [["one", "two"], []]);
  });
}

test("each tell to a machine that leaves is either handled or reported", async () => {
  using t = await connect();
  let reported = 0;
  for (const system of [t.server, t.client]) {
    system.on("deadletter", ({ data: { count = 1 } }) => void (reported += count));
  }
  t.processes.network.latency = 40;
  for (let i = 0; i < 60; i++) {
    if (i === 30) void t.server.shutdown();
    t.remote.tell.say("hello");
    await t.processes.advance(2);
  }
  await t.processes.advance(1_000);
  assert.ok(t.lost.some(([why]) => why === "lost"));
  assert.equal(t.heard.length + reported, 60);
});
