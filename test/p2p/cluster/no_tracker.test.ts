import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster } from "../../../src/mod.ts";

test("tracker() rejects with no_tracker, and names the peers that are down", async () => {
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 3 });
  const { epoch } = await cluster.tracker();
  await assert.rejects(cluster.tracker({ above: epoch, timeout: 500 }), {
    code: "no_tracker",
    message: "The peers did not agree on a tracker within 500 ms",
  });
  for (const peer of [2, 3]) await cluster.crash(peer, "terminate", { hold: true });
  await cluster.world.advance(1_000);
  await assert.rejects(cluster.tracker({ timeout: 500 }), {
    code: "no_tracker",
    message: /500 ms; peer-2 is down and peer-3 is down\. Check that a quorum of voters is up/,
  });
});

test("no_tracker names at most three of the peers that are down", async () => {
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 7 });
  for (const peer of [1, 2, 3, 4, 5]) await cluster.crash(peer, { hold: true });
  await assert.rejects(cluster.tracker({ timeout: 500 }), {
    message: /; peer-1 is down, peer-2 is down and peer-3 is down \(likewise 2 more\)\. Check/,
  });
});

test("no_tracker names lagging threads before disks, and three peers for each", async () => {
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 7 });
  const { epoch } = await cluster.tracker();
  for (const peer of cluster.peers) cluster.faults.disk(peer, { failing: true });
  await cluster.crash("tracker", { hold: true });
  await cluster.time.sleep(3_000);
  const pauses = cluster.view().filter(({ up }) => up).map(({ id }) => cluster.faults.pause(id));
  await cluster.time.sleep(3_000);
  for (const pause of pauses) await pause.undo();
  const peers = String.raw`peer-\d, peer-\d, peer-\d and \d more`;
  await assert.rejects(cluster.tracker({ above: epoch, timeout: 50 }), {
    message: new RegExp(
      String.raw`50 ms; threads run up to \d+ ms late \(${peers}\); ` +
        String.raw`peer-\d cannot write its vote record \(EIO\)\D+\(affected: ${peers}\)$`,
    ),
  });
});

test("no_tracker names repeated elections, and does not blame the quorum", async () => {
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 3 });
  await cluster.tracker();
  cluster.faults.link(cluster.peers, cluster.peers, { only: ["heartbeat_reply"], loss: 1 });
  await cluster.time.sleep(1_000);
  await assert.rejects(cluster.peer(1).search("file"), {
    code: "no_tracker",
    message: /^(?!.*quorum).*trackers were elected/,
  });
});

test("a failed search or download names the overload of the machine, and a profile", async () => {
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 5 });
  await cluster.tracker();
  for (const peer of [3, 4, 5]) await cluster.crash(peer, { hold: true });
  await cluster.time.sleep(1_000);
  const peer = cluster.peer(1);
  await assert.rejects(peer.search("a"), (error) => !/this machine/.test(error.message));
  const requests = Promise.allSettled([peer.search("a"), peer.download("a")]);
  // Both peers stall until shortly before the requests time out, which their lag postpones.
  for (let stall = 0; stall < 3; stall++) {
    await cluster.time.sleep(100);
    const pauses = [1, 2].map((id) => cluster.faults.pause(id));
    await cluster.time.sleep(4_880);
    for (const pause of pauses) await pause.undo();
  }
  for (const { reason } of await cluster.time.wait("the requests", requests)) {
    assert.equal(reason.code, "no_tracker");
    assert.match(reason.message, /ms late .* this machine may be overloaded\. .*profile: "crowd"/);
  }
});
