import assert from "node:assert/strict";
import { test } from "node:test";
import { PROFILES, resolveOptions, timersOf } from "../../../src/distributed/election/mod.ts";
import { createCluster, type SimulatedClusterOptions } from "../../../src/mod.ts";
import { costly } from "../../support/costly.ts";
import { Traffic } from "../../support/crowd.ts";
import {
  COMMON_FILES,
  downloadEverywhere,
  recoverFromPartition,
} from "../../support/large_cluster.ts";

/** Returns the virtual milliseconds from the tracker's crash until the peers follow another. */
async function timeFailover(options: Partial<SimulatedClusterOptions>): Promise<number> {
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, ...options });
  const { epoch } = await cluster.tracker();
  const crashedAt = cluster.time.now();
  await cluster.crash("tracker", { hold: true });
  assert.equal((await cluster.tracker({ above: epoch })).epoch, epoch + 1);
  return cluster.time.now() - crashedAt;
}

test("scaled has valid timers and a bounded heartbeat rate for every size", () => {
  for (let peers = 1; peers <= 100; peers++) {
    const timers = timersOf({ profile: "scaled", peers });
    if (peers <= 16) assert.deepEqual(timers, PROFILES.default);
    assert.ok(peers * 1_000 / timers.heartbeat < 325, `${peers} peers`);
    const { warnings } = resolveOptions({ peerId: "a", uri: "a", electorate: ["a"], timers });
    assert.deepEqual(warnings, []);
  }
});

costly.test("a small cluster runs the same with scaled as with default", async () => {
  assert.equal(await timeFailover({ profile: "scaled" }), await timeFailover({}));
});

costly.test("with scaled, a failover takes about the minimum timeout for the number of peers", async () => {
  for (const voters of [32, 3]) {
    const ms = await timeFailover({ profile: "scaled", peers: 32, voters });
    assert.ok(ms > 200 && ms < 350, `${ms} ms with ${voters} voters`);
  }
});

costly.test("with scaled, a common download and a partition cause only one election", async () => {
  const options = { seed: 1, peers: 24, profile: "scaled", files: COMMON_FILES } as const;
  await using cluster = await createCluster({ runtime: "simulation", ...options });
  await downloadEverywhere(cluster);
  await recoverFromPartition(cluster);
  assert.equal((await cluster.tracker()).epoch, 2);
});

test("the timers of 100 peers tolerate a stall, and a search still outlasts a failover", async () => {
  const timers = timersOf({ profile: "scaled", peers: 100 });
  await using cluster = await createCluster({
    runtime: "simulation",
    seed: 1,
    timers,
    files: COMMON_FILES,
  });
  const { epoch } = await cluster.tracker();
  await cluster.time.sleep(1_000);
  const fault = cluster.faults.pause("tracker");
  await cluster.time.sleep(2_200);
  await fault.undo();
  assert.equal((await cluster.tracker()).epoch, epoch);

  await cluster.crash("tracker", { hold: true });
  assert.equal((await cluster.peer(4).search("common.txt")).length, 1);
});

for (const [profile, expectedMs] of [["scaled", 7_850], ["default", 5_000]] as const) {
  test(`with ${profile} and long timeouts, a search waits ${expectedMs} ms for a tracker`, async () => {
    const timers = timersOf({ profile: "scaled", peers: 100 });
    await using cluster = await createCluster({ runtime: "simulation", seed: 1, profile, timers });
    for (const peer of [2, 3, 4, 5]) await cluster.crash(peer, { hold: true });
    await cluster.time.sleep(5_000);
    const startedAt = cluster.time.now();
    await assert.rejects(cluster.peer(1).search("file"), { code: "no_tracker" });
    const ms = cluster.time.now() - startedAt;
    assert.ok(ms >= expectedMs && ms < expectedMs + 100, `${ms} ms`);
  });
}

costly.test("with scaled, peers that search during a failover do not all probe each other", async () => {
  const traffic = new Traffic();
  await using cluster = await createCluster({
    runtime: "simulation",
    seed: 1,
    peers: 32,
    profile: "scaled",
    peer: traffic.peer,
    files: { "peer-32": { "a.txt": "a" } },
  });
  assert.equal((await cluster.tracker()).tracker, "peer-1");
  await cluster.time.sleep(1_000);
  const searchers = cluster.peers.slice(2);
  cluster.faults.link(searchers, searchers, { delay: 10, jitter: 10 });
  for (const peer of [1, 2]) await cluster.crash(peer, { hold: true });
  traffic.requests.length = 0;
  const results = await Promise.all(searchers.map((id) => cluster.peer(id).search("a.txt")));
  assert.ok(results.every((files) => files.length === 1));
  const probes = traffic.requests.filter((method) => method === "probe").length;
  assert.ok(probes < searchers.length, `${probes} probes`);
});

costly.test("timers override single values of scaled", async () => {
  // This minimum is above the default's maximum, so it is valid only with the scaled maximum.
  const ms = await timeFailover({ profile: "scaled", peers: 20, timers: { timeoutMin: 500 } });
  assert.ok(ms > 430 && ms < 550, `${ms} ms`);
});

test("a network rejects scaled, and gives the reason", async () => {
  const network = { listen: "127.0.0.1:0", passphrase: "a passphrase for this test" };
  await assert.rejects(createCluster({ profile: "scaled", network }), {
    code: "invalid_option",
    message: /^profile is "scaled".*need equal timers/,
  });
});
