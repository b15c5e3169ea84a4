// Link faults that select messages, from scripts, scenarios and the console.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { actor, child, supervisor } from "../../../../src/actor.ts";
import { parseFaultArguments, parseLinkFault } from "../../../../src/cli/faults/arguments.ts";
import { LocalFaultCommands } from "../../../../src/cli/faults/fault_commands.ts";
import { parseScenario, runSchedule, scenario, summarise } from "../../../../src/lab.ts";
import { SimulatedMachines } from "../../../../src/lab/cluster/machine_fuzz/mod.ts";
import { type Cluster, createCluster, moduleUrl } from "../../../../src/mod.ts";
import { simulate } from "../../../../src/testing.ts";
import { costly } from "../../../support/costly.ts";

async function run(text: string) {
  const { schedule } = await parseScenario(`scenario: only\n${text}`, { folder: "." });
  return await runSchedule(schedule, { seed: 1, mode: "sim" });
}

/** Collects the names of the messages that are sent from now on, and received. */
function watchReceived(cluster: Cluster): Set<string> {
  const sent = new Map<string, string>();
  const received = new Set<string>();
  cluster.on("message.sent", ({ data }) => void sent.set(data.mid, data.message));
  cluster.on("message.received", ({ data: { mid } }) => {
    if (sent.has(mid)) received.add(sent.get(mid)!);
  });
  return received;
}

costly.test("a link fault drops the selected step of an election, and no earlier step", async () => {
  const steps = ["prevote", "prevote_reply", "vote", "vote_reply", "heartbeat", "heartbeat_reply"];
  for (const [i, name] of steps.entries()) {
    const options = { runtime: "simulation", peers: 3, seed: 1, traceMessages: true } as const;
    // A successor gets pre-votes without requesting them.
    await using cluster = await createCluster({ ...options, successor: false });
    await cluster.tracker();
    await cluster.crash("tracker", { hold: true });
    await cluster.time.sleep(10);
    const received = watchReceived(cluster);
    const link = cluster.faults.link(cluster.peers, cluster.peers, { only: [name], loss: 1 });
    await cluster.time.sleep(1_000);
    assert.deepEqual(steps.filter((step) => received.has(step)), steps.slice(0, i));
    await link.undo();
    await cluster.time.sleep(3_000);
    assert.ok(received.has(name), name);
  }
});

costly.test("lost heartbeats explain a failover, and lost votes cause none", async () => {
  const lose = (name: string) =>
    run(`faults: [{ at: 1s, do: link, who: tracker, only: ${name}, loss: 100% }]\nuntil: 2s`);
  const { stats } = await lose("heartbeat");
  assert.deepEqual([stats.failovers.length, stats.spurious], [1, 0]);
  const calm = (await lose("[vote, prevote]")).stats;
  assert.deepEqual([calm.failovers.length, calm.unavailable], [0, 0]);
});

test("a download waits for held chunk requests, and then finishes", async () => {
  const { stats } = await run(`
cluster: { peers: 3, files: { per-peer: 1, size: 64KiB } }
faults: [{ at: 0s, do: link, who: all, only: [chunk], hold: true, for: 1s }]
work: [{ at: 500ms, do: download, who: 1, files: 1 }]
until: 2s`);
  const [ms] = stats.samples!["download.time"]!.values;
  assert.ok(ms! >= 500 && ms! < 600, `${ms} ms`);
  assert.equal(stats.unavailable, 0);
});

test("a method's name selects its calls, even if their last argument has a kind", async () => {
  const start = actor((ctx) => ({
    append: (_entry: { kind: string }) => "appended",
    call: () => ctx.registry.via("b").with({ timeout: 100 }).ask.append({ kind: "put" }),
  }));
  const children = ["a", "b"].map((id) => child({ id, name: id, start, placement: "thread" }));
  await using world = await simulate({ seed: 1, root: supervisor({}, children) });
  const { ask } = world.registry.via("a");
  assert.equal(await ask.call(), "appended");
  world.faults.link(["a"], ["b"], { only: ["append"], loss: 1 });
  await assert.rejects(ask.call());
});

test("a scenario program selects messages", async () => {
  const { result } = await scenario("only", async (c) => {
    await c.start({ peers: 3 });
    await c.link("*", "*", { only: ["vote"], loss: 1, for: "1s" });
    await c.sleep("1s");
    await c.link("tracker", "*", { only: ["heartbeat"], loss: 1 });
    await c.sleep("1s");
  }).run({ seed: 1, mode: "sim" });
  assert.equal(result.stats.failovers.length, 1);
});

costly.test("a console command selects the messages of another machine", async () => {
  using machines = new SimulatedMachines(1);
  const desk = await machines.start("desk", { peers: 3, allowsFaults: true });
  const laptop = await machines.start("laptop", { join: ["desk"] });
  await machines.advance(3_000);
  const tracker = desk.view().find(({ role }) => role === "tracker")!.id;
  assert.match(tracker, /^desk-/);
  const followedAfter = async (words: string) => {
    await new LocalFaultCommands(laptop).link(
      tracker,
      "laptop-1",
      parseLinkFault(words.split(" ")),
    );
    await machines.advance(3_000);
    return laptop.view().find(({ id }) => id === "laptop-1")!.tracker;
  };
  assert.equal(await followedAfter("block only vote,chunk"), tracker);
  assert.notEqual(await followedAfter("block only heartbeat"), tracker);
});

test("a misspelled message is rejected before the fault begins", async () => {
  const link = "do: link, only: [vote, hartbeat], loss: 1";
  for (const fault of [link, `do: nemesis, mix: [{ ${link} }]`]) {
    await assert.rejects(
      parseScenario(`scenario: only\nfaults: [{ at: 1s, ${fault} }]`),
      /only\[1\]: unknown message "hartbeat" - did you mean "heartbeat"/,
    );
  }
  const words = ["block", "only", "hartbeat"];
  assert.throws(() => parseLinkFault(words), /"hartbeat", expected .*heartbeat/);
  assert.throws(() => parseFaultArguments(["link", ...words], String), /expected .*heartbeat/);
  assert.throws(() => parseLinkFault(["only", "vote"]), /Missing link fault/);
  await using cluster = await createCluster({ runtime: "simulation", peers: 2, seed: 1 });
  assert.throws(() => cluster.faults.link([1], [2], { only: ["hartbeat"], loss: 1 }), /heartbeat/);
  assert.deepEqual(cluster.faults.active(), []);
});

test("the summary notes each method that matched no call on the links of its fault", async () => {
  const system = fileURLToPath(moduleUrl("../../system/ping_pong.ts", import.meta.url));
  const result = await run(`
system: ${JSON.stringify(system)}
faults:
  - { id: reversed, at: 0s, do: link, who: b, to: a, only: ping, delay: 1ms }
  - { id: both, at: 0s, do: link, who: b, to: a, both: true, only: note, delay: 1ms }
  - { id: main, at: 0s, do: link, who: all, only: play, delay: 1ms }
  - { id: late, at: 1500ms, do: link, who: a, only: ping, delay: 1ms }
until: 2s`);
  assert.deepEqual(summarise([result]).notes.map((note) => note.split(".")[0]), [
    'reversed (link) matched no call of "ping"',
    'main (link) matched no call of "play"',
    'late (link) matched no call of "ping"',
  ]);
});
