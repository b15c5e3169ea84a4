import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { fileOf, settledCluster } from "./support.ts";

describe("a follower that is slower than the heartbeats", () => {
  for (const [costMs, limitMs] of [[80, 5_000], [1_500, 120_000]] as const) {
    it(`keeps its tracker and delivers a file, at ${costMs} ms for each message`, async () => {
      await using run = await settledCluster(3);
      const [slow, other] = run.followers as [string, string];
      run.cluster.faults.slow(slow, costMs);
      await run.cluster.time.sleep(100 * costMs);
      const forgotten: unknown[] = [];
      run.cluster.on("election.forget", ({ data }) => void forgotten.push(data));
      await run.cluster.time.sleep(20 * costMs);
      assert.deepEqual(forgotten, []);
      await run.within(limitMs, run.fetch(other, slow));
    });
  }

  it("reports its lag in its first reply, so that few heartbeats pile up", async () => {
    await using run = await settledCluster(3);
    const slow = run.followers[0]!;
    run.cluster.faults.slow(slow, 300);
    await run.cluster.time.sleep(2_000);
    await run.within(3_000, run.cluster.peer(slow).status());
  });

  it("has no backlog when its slow phase ends", async () => {
    await using run = await settledCluster(3);
    const [slow, other] = run.followers as [string, string];
    const phase = run.cluster.faults.slow(slow, 100);
    await run.cluster.time.sleep(20_000);
    await phase.undo();
    run.cluster.faults.slow(slow, 30);
    await run.within(2_000, run.fetch(other, slow));
  });

  it("receives every heartbeat again after a restart", async () => {
    await using run = await settledCluster(3);
    const { cluster } = run;
    const slow = run.followers[0]!;
    const phase = cluster.faults.slow(slow, 1_000);
    await cluster.time.sleep(10_000);
    await cluster.crash(slow);
    await phase.undo();
    const requests: unknown[] = [];
    cluster.on("election.prevote", ({ data }) => void requests.push(data));
    await cluster.time.sleep(3_000);
    assert.equal((await cluster.peer(slow).status()).tracker, run.tracker);
    assert.deepEqual(requests, []);
  });
});

describe("a tracker with a backlog", () => {
  it("keeps its role while it reads the announcements that follow its election", async () => {
    await using run = await settledCluster(10);
    const { cluster, followers } = run;
    for (const peer of cluster.peers) cluster.faults.slow(peer, 10);
    assert.equal(await run.electionsIn(1_000), 0);
    cluster.faults.pause(run.tracker).after(500);
    assert.equal(await run.electionsIn(5_000), 1);
    await run.within(5_000, run.fetch(followers[2]!, followers[3]!));
  });

  it("keeps its role while all peers download one file", async () => {
    await using run = await settledCluster(12);
    const { cluster, followers: [holder, ...others] } = run;
    for (const peer of cluster.peers) cluster.faults.slow(peer, 10);
    const elections = run.electionsIn(5_000);
    await run.within(10_000, Promise.all(others.map((peer) => run.fetch(peer, holder!))));
    assert.equal(await elections, 0);
  });

  it("holds queries without a lease, and answers them the moment that the lease is back", async () => {
    await using run = await settledCluster(3);
    const { cluster, tracker, followers } = run;
    // After this stall, the tracker's lag lets it keep its role without acknowledgments.
    for (const peer of cluster.peers) cluster.faults.pause(peer).after(1_000);
    const loss = cluster.faults.link(followers, [tracker], { only: ["heartbeat_reply"], loss: 1 });
    await cluster.time.sleep(1_010);
    let isAnswered = false;
    const searches = [tracker, followers[0]!].map((peer) =>
      cluster.peer(peer).search(fileOf(tracker)).then(() => isAnswered = true)
    );
    await cluster.time.sleep(300);
    assert.equal(isAnswered, false);
    const leaseGained = new Promise((resolve) => cluster.on("election.lease_gained", resolve));
    await loss.undo();
    await run.within(100, leaseGained);
    await run.within(5, Promise.all(searches));
  });
});

describe("a tracker that is too slow for its role", () => {
  for (const [load, searches, limitMs] of [["idle", 0, 400], ["busy", 20, 2_000]] as const) {
    it(`is replaced while it is ${load}`, async () => {
      await using run = await settledCluster(5);
      const { cluster, tracker, followers } = run;
      cluster.faults.slow(tracker, 60);
      const work = Array.from({ length: searches }, async (_, n) => {
        await cluster.time.sleep(100 * n);
        await cluster.peer(followers[0]!).search(fileOf(followers[1]!));
      });
      assert.equal(await run.electionsIn(limitMs), 1);
      assert.notEqual((await cluster.tracker()).tracker, tracker);
      await run.within(5_000, Promise.all(work));
    });
  }
});

describe("stalls of all peers, as under a CPU quota,", () => {
  for (const [stallMs, periodMs] of [[170, 200], [200, 300]] as const) {
    it(`cause no election if they last ${stallMs} of every ${periodMs} ms`, async () => {
      await using run = await settledCluster(5);
      const { peers, time, faults } = run.cluster;
      const from = time.now() + 13;
      for (let at = from; at < from + 15_000; at += periodMs) {
        time.at(at, () => peers.forEach((peer) => faults.pause(peer).after(stallMs)));
      }
      assert.equal(await run.electionsIn(10_000), 0);
      await run.within(5_000, run.fetch(run.followers[0]!, run.followers[1]!));
    });
  }
});
