import assert from "node:assert/strict";
import { test } from "node:test";
import type { NameRef, SystemEvent } from "../../../../src/actor.ts";
import { NoProcError } from "../../../../src/actor.ts";
import { createCluster } from "../../../../src/p2p/cluster/mod.ts";
import type { ClusterContext } from "../../../../src/p2p/cluster/context.ts";
import { VoterSetEditor } from "../../../../src/p2p/cluster/voters/voter_set_editor.ts";
import type { PeerProtocol } from "../../../../src/p2p/peer/mod.ts";

test("46: removeVoter() succeeds although the tracker hangs", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 4, seed: 1 });
  const { tracker } = await cluster.tracker();
  const other = cluster.peers.find((peer) => peer !== tracker) as string;
  await cluster.crash(tracker, "hang");
  const voters = await cluster.removeVoter(other);
  assert.deepEqual(voters, cluster.peers.filter((peer) => peer !== other));
});

test("46: a voter change retries with the next tracker after an unnoticed tracker exit", async () => {
  const gone = new NoProcError("peer-1", "reconfigure", { kind: "noproc" }, "no");
  const electorate = new VoterSetEditor({
    peers: ["peer-1", "peer-2"],
    peer: (id: string) =>
      refTo({
        status: () => Promise.resolve({ voter: id, voters: ["peer-1"] }),
        reconfigure: () => id === "peer-1" ? Promise.reject(gone) : Promise.resolve([id]),
      }),
    tracker: ({ above = 0 }) => Promise.resolve({ tracker: `peer-${above + 1}`, epoch: above + 1 }),
  } as unknown as ClusterContext);
  assert.deepEqual(await electorate.add("peer-2"), ["peer-2"]);
});

test("46: removeVoter() rejects a voter that the quorum needs, and the tracker stays", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 1 });
  const before = await cluster.tracker();
  const [down, needed] = cluster.peers.filter((peer) => peer !== before.tracker);
  await cluster.stop(down!);
  await assert.rejects(cluster.removeVoter(needed!), {
    code: "invalid_option",
    message: new RegExp(`^peer is "${needed}", expected .*2 of .* must be up .*${down} is down$`),
  });
  assert.deepEqual(await cluster.tracker(), before);
  const voters = await cluster.removeVoter(down!);
  assert.deepEqual([...voters].sort(), [before.tracker, needed].sort());
});

test("46: removeVoter() succeeds while another voter restarts after a crash", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 1 });
  const { tracker } = await cluster.tracker();
  const [crashed, removed] = cluster.peers.filter((peer) => peer !== tracker);
  await cluster.crash(crashed!);
  const voters = await cluster.removeVoter(removed!);
  assert.deepEqual([...voters].sort(), [tracker, crashed].sort());
});

test("46: removeVoter() counts voters that lost their records or are partitioned as missing", async () => {
  for (const fault of ["wipe", "cut"] as const) {
    await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 1 });
    const before = await cluster.tracker();
    const [missing, needed] = cluster.peers.filter((peer) => peer !== before.tracker);
    if (fault === "wipe") await cluster.faults.wipe(missing!);
    else cluster.faults.partition([[before.tracker, needed!]]);
    const why = fault === "wipe" ? "lost its vote record" : "does not respond";
    for (const leaving of [needed!, before.tracker]) {
      await assert.rejects(cluster.removeVoter(leaving), {
        code: "invalid_option",
        message: new RegExp(
          `^peer is "${leaving}", expected .*2 of .* must be up .*${missing} ${why}$`,
        ),
      });
    }
    assert.equal(cluster.view().find(({ role }) => role === "tracker")?.id, before.tracker);
    const voters = await cluster.removeVoter(missing!);
    assert.deepEqual([...voters].sort(), [before.tracker, needed].sort());
  }
});

test("46: addVoter() rejects an unreachable peer that the quorum would need", async () => {
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 2,
    voters: 1,
    seed: 1,
  });
  const { tracker } = await cluster.tracker();
  const apart = cluster.faults.partition([[tracker]]);
  await assert.rejects(cluster.addVoter(2), {
    message: /^peer is "peer-2", expected .*2 of .* must be up .*peer-2 does not respond$/,
  });
  await apart.undo();
  assert.deepEqual(await cluster.addVoter(2), ["peer-1", "peer-2"]);
});

test("forceVoters() restores voting after most voters lost their records", async () => {
  for (const peers of [2, 3, 5]) {
    const events: SystemEvent[] = [];
    await using cluster = await createCluster({
      runtime: "simulation",
      peers,
      seed: 1,
      onEvent: (event) => void events.push(event),
    });
    const { epoch } = await cluster.tracker();
    const lost = cluster.peers.slice(1);
    for (const peer of lost) await cluster.faults.wipe(peer);
    await assert.rejects(cluster.addVoter(2), {
      code: "no_quorum",
      message: /peer-2.* lost its vote record( \(likewise 1 more\))?\. Use forceVoters/,
    });
    await assert.rejects(cluster.forceVoters({ unsafe: false }), { code: "invalid_option" });
    const voters = await cluster.forceVoters({ unsafe: true });
    assert.deepEqual(voters.map((voter) => voter.replace(/#.+/, "#")), [
      "peer-1",
      ...lost.map((peer) => `${peer}#`),
    ]);
    const now = await cluster.tracker();
    assert.ok(now.epoch > epoch + 1_000);
    const forced = events.filter(({ kind }) => kind === "election.config_forced");
    assert.deepEqual(forced.map(({ data }) => data["peer"]).sort(), cluster.peers);
    await assert.rejects(cluster.forceVoters({ unsafe: true }), { code: "quorum_left" });
  }
});

test("forceVoters() rejects while a stopped voter may have its record, and a late voter learns the new set", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 5, seed: 1 });
  await cluster.tracker();
  await cluster.stop(4);
  await cluster.stop(5);
  for (const peer of [2, 3]) await cluster.faults.wipe(peer);
  await assert.rejects(cluster.forceVoters({ unsafe: true }), {
    message: /peer-1 can vote; peer-4, peer-5 may still have vote records: start them first/,
  });
  await cluster.faults.wipe(4);
  await cluster.restart(4);
  const voters = await cluster.forceVoters({ unsafe: true });
  assert.equal(voters.length, 4);
  await cluster.restart(5);
  await cluster.tracker();
  const { role, voters: known } = await cluster.peer(5).status();
  assert.deepEqual([role, known], ["learner", voters]);
});

test("election() rejects a learner and leaves the tracker in place", async () => {
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 5,
    voters: 3,
    seed: 1,
  });
  const before = await cluster.tracker();
  await assert.rejects(cluster.peer(5).election(), { code: "not_a_voter" });
  await cluster.world.advance(1_000);
  assert.deepEqual(await cluster.tracker(), before);
});

test("failure detection is back to normal speed 3 s after a one-minute sleep", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 5, seed: 1 });
  await cluster.tracker();
  const asleep = cluster.peers.map((peer) => cluster.faults.pause(peer));
  await cluster.world.advance(60_000);
  for (const sleep of asleep) await sleep.undo();
  await cluster.world.advance(3_000);
  const { tracker, epoch } = await cluster.tracker();
  const from = cluster.time.now();
  await cluster.crash(tracker);
  await cluster.tracker({ above: epoch });
  const took = cluster.time.now() - from;
  assert.ok(took < 300, `${took} ms`);
});

function refTo(ask: object): NameRef<PeerProtocol> {
  const ref = { ask, with: () => ref };
  return ref as unknown as NameRef<PeerProtocol>;
}
