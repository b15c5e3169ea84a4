import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import { parseScenario, runSchedule } from "../../../src/lab.ts";
import { parse } from "./support.ts";

const ELECTION = fileURLToPath(moduleUrl("./election.ts", import.meta.url));

async function run(text: string) {
  const file = `scenario: election\nsystem: ${JSON.stringify(ELECTION)}\n${text}`;
  const { schedule } = await parseScenario(file, { folder: dirname(ELECTION) });
  const { stats, checks, verdict } = await runSchedule(schedule, { seed: 1, mode: "sim" });
  const check = (name: string) => checks.find(({ check }) => check === name);
  return { samples: stats.samples!, verdict, check };
}

for (const fault of ["crash, hold: true", "pause", "partition"]) {
  test(`measures the failover of a system that emits leader events (${fault})`, async () => {
    const { samples, verdict } = await run(`faults: [{ at: 300ms, who: leader, do: ${fault} }]
expect: { stats: { failover.max: "< 171ms", failover.min: "> 70ms" } }
until: 600ms`);
    assert.equal(verdict, "pass");
    assert.equal(samples["failover"]!.values.length, 1);
    assert.ok(samples["failover.messages"]!.values[0]! >= 16);
    assert.ok(samples["unavailable"]!.values[0]! > samples["failover"]!.values[0]!);
  });
}

test("a system's first election is not spurious, but replacing a healthy leader is", async () => {
  const calm = await run("until: 300ms");
  assert.deepEqual([calm.samples["spurious"]!.values, calm.samples["failover"]!.values], [[0], []]);
  const { samples } = await run(
    "faults: [{ at: 300ms, do: partition, who: leader, for: 300ms }]\nuntil: 900ms",
  );
  assert.deepEqual([samples["spurious"]!.values, samples["failover"]!.values.length], [[1], 1]);
});

test("a system's failover without a majority is a lower bound", async () => {
  const { samples, verdict } = await run(`faults: [{ at: 300ms, do: pause, who: majority }]
expect: { stats: { failover.max: "< 10s" } }
until: 600ms`);
  assert.deepEqual(samples["failover"], { unit: "ms", values: [], unfinished: [300] });
  assert.equal(verdict, "inconclusive");
});

test("counts a system's messages by method, without the calls that inject faults", async () => {
  const { samples } = await run(`params: { lookups: [100, 200] }
faults: [{ at: 249ms, do: crash, who: node-2, stay: true }]
until: 250ms`);
  const counts = Object.entries(samples).filter(([name]) => name.startsWith("messages"));
  assert.deepEqual(Object.fromEntries(counts.map(([name, { values }]) => [name, values[0]])), {
    "messages": 104,
    "messages.beat": 5 * 5 * 4,
    "messages.leader": 2,
    "messages.leader_reply": 2,
  });
});

test("a system without leader events has no failover, unavailable or spurious samples", async () => {
  const { stats } = await runSchedule(await parse("until: 100ms"), { seed: 1, mode: "sim" });
  const names = Object.keys(stats.samples!).filter((name) => !name.startsWith("messages"));
  assert.deepEqual(names, ["operation.time", "operation.messages"]);
  assert.ok(stats.samples!["messages"]!.values[0]! > 0);
});

test("collects the samples of run.record, run.time and sample events", async () => {
  const { samples } = await run(`params: { lookups: [100, 200], report: 4 }
faults: [{ at: 150ms, do: pause, who: node-1 }]
until: 250ms`);
  assert.deepEqual(samples["hops"], { unit: "count", values: [1, 1], unfinished: [] });
  assert.deepEqual([samples["lookup"]!.values.length, samples["lookup"]!.unfinished], [1, [50]]);
  assert.deepEqual(new Set(samples["alive"]!.values), new Set([4]));
});

test("explains invalid sample and leader events, and measures nothing from them", async () => {
  const { samples, check } = await run("params: { report: number }\nuntil: 200ms");
  assert.deepEqual([samples["alive"], samples["unavailable"]], [undefined, undefined]);
  assert.equal(check("samples")?.verdict, "fail");
  assert.match(check("samples")!.message, /^node-\d emitted an invalid sample: .* finite number/);
  assert.match(check("leader-events")!.caveat!, /names \d\. Emit the name of an actor, or null/);
});
