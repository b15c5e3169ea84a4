import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { readScenario, runSchedule, type TraceLine } from "../../src/lab.ts";
import { ROOT } from "../docs/troupe.ts";

async function run(file: string, set: Record<string, string>, seed = 1) {
  const path = fileURLToPath(new URL(`examples/elections/${file}`, ROOT));
  const { schedule } = await readScenario(path, { set });
  const follows = new Map<unknown, unknown>();
  const onLine = ({ kind, data }: TraceLine): void => {
    if (kind === "leader") follows.set(data!["actor"], data!["leader"]);
  };
  const { verdict, stats } = await runSchedule(schedule, { seed, mode: "sim", onLine });
  assert.equal(verdict, "pass");
  return { failover: stats.samples!["failover"]!, leaders: [...new Set(follows.values())] };
}

for (const algorithm of ["raft", "bully", "ring"]) {
  test(`the ${algorithm} example agrees on one leader after each kind of fault`, async () => {
    for (const [seed, verb] of ["crash", "pause", "partition"].entries()) {
      const { failover, leaders } = await run("algorithms.yaml", {
        "params.algorithm": algorithm,
        faults: `[{ at: 1s, do: ${verb}, who: leader, for: 1s }]`,
        until: "3s",
      }, seed);
      assert.ok(
        failover.values[0]! > 75 && failover.values[0]! < 700,
        `${verb}: ${failover.values}`,
      );
      assert.deepEqual(failover.unfinished, []);
      assert.equal(leaders.length, 1, `${verb}: ${leaders}`);
      assert.match(String(leaders[0]), algorithm === "bully" ? /node-5/ : /node-\d/);
    }
  });
}

test("without randomness, Raft's failover is a lower bound of over 10 s", async () => {
  const { failover } = await run("raft_timeouts.yaml", { "params.randomness": "0" });
  assert.deepEqual(failover.values, []);
  assert.ok(failover.unfinished[0]! > 10_000);
});
