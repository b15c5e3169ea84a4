// Lag may delay a failover or an error, but only for a limited time.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { Cluster } from "../../../../src/mod.ts";
import { budget } from "../../../support/budget.ts";
import { findOutage } from "../../../support/stalling_trackers.ts";
import { fileOf, settledCluster } from "./support.ts";

/** Pauses `peers` for `ms` milliseconds, and lets them run for as long, during the next minute. */
function stallRegularly({ time, faults }: Cluster, peers: readonly string[], ms: number): void {
  for (let at = 0; at < 60_000; at += 2 * ms) {
    time.at(time.now() + at, () => peers.forEach((peer) => faults.pause(peer).after(ms)));
  }
}

describe("a tracker that stalls regularly", () => {
  it("is replaced in time if it is cut off from its quorum in one direction", async () => {
    for (let seed = 1; seed <= budget(60, 2_000); seed++) {
      assert.equal(await findOutage(seed), undefined);
    }
  });

  it("lets searches fail once the quorum is lost", async () => {
    await using run = await settledCluster(5);
    const { cluster, tracker, followers: [asker, ...others] } = run;
    stallRegularly(cluster, [tracker], 100);
    await cluster.time.sleep(2_000);
    for (const peer of others) await cluster.crash(peer, { hold: true });
    await cluster.time.sleep(500);
    const search = cluster.peer(asker!).search(fileOf(tracker));
    await run.within(8_000, assert.rejects(search, { code: "no_tracker" }));
  });

  it("is replaced if its links are too slow, although all peers lag a little", async () => {
    await using run = await settledCluster(3);
    const { cluster, tracker, followers } = run;
    stallRegularly(cluster, cluster.peers, 50);
    assert.equal(await run.electionsIn(3_000), 0);
    cluster.faults.link([tracker], followers, { delay: 100 });
    cluster.faults.link(followers, [tracker], { delay: 100 });
    assert.equal(await run.electionsIn(2_000), 1);
  });
});

describe("a tracker", () => {
  it("that receives nothing is replaced at once, although one follower is slow", async () => {
    await using run = await settledCluster(5);
    const { cluster, tracker, followers } = run;
    cluster.faults.slow(followers.at(-1)!, 200);
    await cluster.time.sleep(5_000);
    cluster.faults.link(followers, [tracker], { blocked: true });
    assert.equal(await run.electionsIn(500), 1);
  });

  it("that needs a whole timeout for each round is replaced", async () => {
    await using run = await settledCluster(5, { profile: "wan" });
    run.cluster.faults.slow(run.tracker, 300);
    assert.equal(await run.electionsIn(6_000), 1);
  });
});

describe("a follower that was paused", () => {
  it("finds its tracker soon after it has missed a heartbeat", async () => {
    await using run = await settledCluster(5, { profile: "wan" });
    const { cluster, tracker, followers: [peer, ...others] } = run;
    cluster.faults.pause(peer!).after(13_000);
    await cluster.time.sleep(13_010);
    cluster.faults.partition([[peer!], [tracker, ...others]]).after(1_000);
    for (let second = 0; second < 10; second++) {
      await cluster.time.sleep(1_100);
      await run.within(1_000, cluster.peer(peer!).search(fileOf(tracker)));
    }
  });
});

describe("a folder download", () => {
  for (const afterMs of [20, 100, 200, 300]) {
    it(`finds a distant owner if the tracker resigns after ${afterMs} ms`, async () => {
      const files = { "peer-5": { "docs/a.txt": "a", "docs/b.txt": "b" } };
      await using run = await settledCluster(5, { voters: 3, watch: true, files });
      const { faults, time, peers } = run.cluster;
      await time.sleep(2_500);
      faults.link(["peer-5"], peers.slice(0, 4), { delay: 200 });
      faults.link(peers.slice(0, 4), ["peer-5"], { delay: 200 });
      time.at(time.now() + afterMs, () => void faults.resign(run.tracker));
      assert.equal((await run.cluster.peer(4).downloadFolder("docs")).files, 2);
    });
  }
});
