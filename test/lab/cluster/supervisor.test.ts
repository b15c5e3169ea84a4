import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, runSchedule, writeYaml } from "../../../src/lab.ts";
import { costly } from "../../support/costly.ts";
import { readSamples } from "../../../src/lab/summary/read_samples.ts";

async function run(cluster: string, fault: string, seed: number) {
  const text = `scenario: s\ncluster: ${cluster}\nfaults: [${fault}]\nuntil: 3s`;
  const { schedule } = await parseScenario(text);
  assert.deepEqual((await parseScenario(await writeYaml(schedule))).schedule, schedule);
  const { verdict, stats } = await runSchedule(schedule, { seed, mode: "sim" });
  assert.deepEqual([verdict, stats.spurious], ["pass", 0]);
  return stats;
}

const BACKOFF_MS = 900;

for (
  const [settings, who, isOutage] of [
    ["strategy: one_for_one", "follower", false],
    ["strategy: one_for_all", "follower", true],
    ["strategy: rest_for_one", "peer-2", true],
  ] as const
) {
  costly.test(`a crash under ${settings} causes ${isOutage ? "one" : "no"} failover`, async () => {
    for (const seed of [1, 2, 3]) {
      const cluster = `{ supervisor: { ${settings}, backoff: ${BACKOFF_MS}ms } }`;
      const { failovers } = await run(cluster, `{ at: 200ms, do: crash, who: ${who} }`, seed);
      assert.deepEqual(failovers.map(({ all }) => all > BACKOFF_MS), isOutage ? [true] : []);
    }
  });
}

costly.test("a supervisor that gives up causes one failover", async () => {
  const cluster = "{ supervisor: { intensity: 0, period: 1s } }";
  const { failovers } = await run(cluster, "{ at: 200ms, do: crash, who: follower }", 1);
  assert.equal(failovers.length, 1);
});

for (const fault of ["do: supervisor", "do: nemesis, mix: [{ do: supervisor }]"]) {
  costly.test(`{ ${fault} } needs no cluster setting`, async () => {
    const { failovers } = await run("{}", `{ at: 200ms, ${fault} }`, 1);
    assert.deepEqual(failovers.map(({ all }) => all > 500), [true]);
  });
}

test("a scenario with a strategy and restart: false is rejected", async () => {
  const text = "scenario: s\ncluster: { restart: false, supervisor: { strategy: one_for_all } }";
  await assert.rejects(parseScenario(text), /supervisor.strategy has no effect/);
});

for (
  const [strategy, restarts] of [
    ["one_for_one", [0, 1, 0]],
    ["rest_for_one", [0, 1, 1]],
    ["one_for_all", [1, 1, 1]],
  ] as const
) {
  const title = `peer:restarts counts the restarts of each peer under ${strategy}`;
  costly.testIf(strategy !== "rest_for_one")(title, async () => {
    const cluster = `{ peers: 3, supervisor: { strategy: ${strategy} } }`;
    const stats = await run(cluster, "{ at: 200ms, do: crash, who: 2 }", 1);
    assert.deepEqual(readSamples({ stats }, "peer:restarts").values, restarts);
    assert.deepEqual(readSamples({ stats }, "peer:restarts(3)").values, [restarts[2]]);
  });
}
