import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, runSchedule } from "../../../src/lab.ts";
import { createCluster } from "../../../src/mod.ts";
import { SleepDetector } from "../../../src/distributed/voter/timers.ts";

const laptop = (cluster: string) => `
scenario: a laptop sleeps
cluster: ${cluster}
faults:
  - { at: 1s, do: pause, who: tracker, asleep: true, for: 6s }
  - { at: 1s, do: partition, shape: isolate, who: tracker, for: 8s }
expect: { always: [single-server] }
until: 9s
`;

async function verdictOf(cluster: string, seed: number) {
  const { schedule } = await parseScenario(laptop(cluster));
  const { checks } = await runSchedule(schedule, { seed, mode: "sim" });
  return checks.find(({ check }) => check === "single-server")?.verdict;
}

test("a tracker that slept never serves beside its successor, unlike a mutant that trusts its clock", async () => {
  for (const [profile, seed] of [["default", 1], ["default", 2], ["wan", 3]] as const) {
    const cluster = `peers: 3, profile: ${profile}`;
    assert.equal(await verdictOf(`{ ${cluster} }`, seed), "pass");
    assert.equal(await verdictOf(`{ ${cluster}, mutant: lease-outlasts-sleep }`, seed), "fail");
  }
});

test("the first request after a sleep is not answered from the stale index", async () => {
  const files = { "peer-1": { "a.txt": new Uint8Array(1) } };
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 3, files });
  const { tracker } = await cluster.tracker();
  await cluster.world.advance(500);
  cluster.faults.partition([[tracker], cluster.peers.filter((peer) => peer !== tracker)]);
  cluster.faults.pause(tracker, { asleep: true }).after(3_000);
  await cluster.world.advance(2_990);
  let answered = false;
  cluster.peer(tracker).search("a.txt").then(() => answered = true, () => {});
  await cluster.world.advance(100);
  assert.equal(answered, false);
});

test("a wall clock jump costs a tracker one heartbeat round, but not its leadership", async () => {
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 3 });
  const before = await cluster.tracker();
  await cluster.world.advance(500);
  const seen: { kind: string; at: number }[] = [];
  for (const kind of ["election.slept", "election.lease_gained"]) {
    cluster.on(kind, (event) => seen.push(event));
  }
  cluster.faults.clock(before.tracker, { skew: 3_600_000 });
  await cluster.world.advance(1_000);
  assert.deepEqual(seen.map(({ kind }) => kind), ["election.slept", "election.lease_gained"]);
  assert.ok(seen[1]!.at - seen[0]!.at < 2);
  assert.deepEqual(await cluster.tracker(), before);
});

test("a thread that is preempted between two clock readings is not considered to have slept", () => {
  for (let reading = 0; reading < 9; reading++) {
    let [time, read] = [0, 0];
    const next = () => time += read++ === reading ? 500 : 0.001;
    const watch = new SleepDetector({ now: next, wall: () => Math.floor(1e12 + next()) });
    assert.deepEqual([watch.take(), watch.take(), watch.take(), watch.take()], [0, 0, 0, 0]);
  }
});
