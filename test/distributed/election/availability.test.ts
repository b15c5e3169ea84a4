import assert from "node:assert/strict";
import { test } from "node:test";
import { firstRecord, isServing } from "../../../src/distributed/election/mod.ts";
import { costly } from "../../support/costly.ts";
import {
  boot,
  bootedPeer,
  type ByHand,
  denied,
  feed,
  makeCandidate,
  makePeer,
  makeTracker,
  receive,
  sent,
  timeOut,
  traced,
  written,
} from "./support/by_hand.ts";
import { Network, settledNetwork } from "./support/network.ts";

const ABC = ["a", "b", "c"];

test("26: a peer that rejoins after isolation keeps its epoch and does not disrupt the tracker", () => {
  const { network, tracker } = settledNetwork({ peers: 5, seed: 26 });
  const lonely = network.ids.find((id) => id !== tracker)!;
  const rest = network.ids.filter((id) => id !== lonely);
  const { epoch } = network.node(lonely).state;
  network.partition(rest);
  network.run(network.now + 5000);
  assert.equal(network.node(lonely).state.role, "precandidate");
  assert.equal(network.node(lonely).state.epoch, epoch);
  network.heal();
  network.run(network.now + 1000);
  assert.equal(network.agreed(), tracker);
  assert.equal(network.wins.at(-1)!.epoch, epoch);
});

test("27, 28: split pre-votes and duelling candidates converge", () => {
  for (let seed = 1; seed <= costly.rounds(100); seed++) {
    const network = new Network({ peers: 4, seed, latency: [1, 30], disk: [0, 5] });
    network.startAll();
    for (const id of network.ids) network.at(1, () => network.feed(id, { kind: "campaign" }));
    assert.ok(network.runUntil(() => network.agreed() !== undefined, 3000), `seed ${seed}`);
  }
});

test("the only peer that can reach all others is elected quickly despite competing requests", () => {
  for (let seed = 1; seed <= costly.rounds(30); seed++) {
    const { network, tracker } = settledNetwork({ peers: 15, seed });
    const middle = network.ids.filter((id) => id !== tracker)[seed % 14]!;
    const rest = network.ids.filter((id) => id !== middle);
    network.partition(...rest.map((id) => [id, middle]));
    assert.ok(network.runUntil(() => network.serving() === undefined, 500));
    assert.ok(network.runUntil(() => network.serving() === middle, 600), `seed ${seed}`);
  }
});

test("29: a pre-vote is denied while heartbeats are recent, and granted afterwards", () => {
  const peer = bootedPeer("c", ABC);
  receive(peer, "a", { kind: "HB", epoch: 1 });
  peer.now += 149;
  receive(peer, "b", { kind: "PREVOTE", epoch: 2 });
  assert.equal(denied(peer), "lease");
  receive(peer, "b", { kind: "VOTE", epoch: 2 });
  assert.equal(denied(peer), "lease");
  assert.equal(peer.state.epoch, 1, "a refused epoch is not taken over");
  peer.now += 1;
  receive(peer, "b", { kind: "PREVOTE", epoch: 2 });
  assert.equal(denied(peer), undefined);
  assert.equal(peer.state.epoch, 1);
});

test("29: a peer can grant pre-votes to several candidates", () => {
  const peer = bootedPeer("c", ABC);
  for (const from of ["a", "b"]) {
    receive(peer, from, { kind: "PREVOTE", epoch: 1 });
    const [reply] = sent(peer);
    assert.equal(reply?.message.kind === "PREVOTE_R" && reply.message.granted, true);
  }
});

test("30: a tracker steps down only if no quorum acknowledges its heartbeats", () => {
  const { network, tracker } = settledNetwork({ peers: 5, seed: 30 });
  const others = network.ids.filter((id) => id !== tracker);
  for (const id of others.slice(0, 2)) network.cut(tracker, id);
  network.run(network.now + 2000);
  assert.equal(network.node(tracker).state.role, "tracker");
  const { lease, heartbeat } = network.node(tracker).settings;
  network.cut(tracker, others[2]!);
  const cut = network.now;
  network.run(cut + lease);
  assert.equal(isServing(network.node(tracker).state, network.now), false, "L3: within the lease");
  network.run(cut + lease + heartbeat);
  assert.equal(network.node(tracker).state.role, "follower", "L3: one heartbeat later");
});

test("30: a tracker that steps down keeps its epoch and vote, and unregisters its name", () => {
  const peer = bootedPeer("a", ABC);
  makeTracker(peer, ["b"]);
  peer.now = peer.state.graceUntil;
  timeOut(peer);
  assert.deepEqual([peer.state.role, peer.state.epoch, peer.state.votedFor], ["follower", 1, "a"]);
  assert.ok(peer.effects.some((effect) => effect.kind === "unregister" && effect.epoch === 1));
  assert.ok(peer.state.deadline >= peer.now + 150);
});

test("30: a lagging tracker delays stepping down, but does not serve without a lease", () => {
  const peer = bootedPeer("a", ABC);
  makeTracker(peer, ["b"]);
  const late = peer.state.graceUntil + 200;
  peer.now = late;
  feed(peer, { kind: "lag", ms: 200 });
  timeOut(peer);
  assert.deepEqual([peer.state.role, isServing(peer.state, peer.now)], ["tracker", false]);
  peer.now = late + 200;
  timeOut(peer);
  assert.equal(peer.state.role, "follower");
});

test("31: a peer stuck at a higher epoch rejoins by revealing that epoch in a heartbeat reply", () => {
  const { network, tracker } = settledNetwork({ peers: 3, seed: 31 });
  const stuck = network.ids.find((id) => id !== tracker)!;
  network.crash(stuck);
  const epoch = network.wins.at(-1)!.epoch + 4;
  network.node(stuck).disk = {
    kind: "ok",
    record: { ...firstRecord(network.ids), epoch, votedFor: stuck, incarnation: 7 },
  };
  network.start(stuck);
  assert.ok(network.runUntil(() => network.agreed() !== undefined, 3000));
  assert.ok(network.wins.at(-1)!.epoch > epoch);
});

test("32, 33: a peer with an outdated epoch can become the tracker once the leases expire", () => {
  const { network, tracker } = settledNetwork({ peers: 3, seed: 32 });
  const [behind, other] = network.ids.filter((id) => id !== tracker) as [string, string];
  network.crash(behind);
  network.crash(tracker);
  network.start(tracker);
  assert.ok(network.runUntil(() => network.agreed([tracker, other]) !== undefined, 3000));
  network.start(behind);
  network.feed(other, { kind: "lag", ms: 1200 });
  network.run(network.now + 1);
  network.crash(network.wins.at(-1)!.peer);
  assert.ok(network.runUntil(() => network.agreed() !== undefined, 3000));
});

test("34: a resigning tracker stops serving at once, and its successor is elected without a timeout", () => {
  const { network, tracker } = settledNetwork({ peers: 5, seed: 34 });
  const at = network.now;
  network.feed(tracker, { kind: "resign" });
  assert.equal(network.serving(), undefined);
  assert.ok(network.runUntil(() => network.agreed() !== undefined, 60));
  assert.notEqual(network.agreed(), tracker);
  assert.ok(network.now - at < 60);
});

test("34: successors campaign in turn, in the voter order after the former tracker", () => {
  const voters = ["a", "b", "c", "d", "e"];
  const waits = ["e", "a", "b"].map((id) => {
    const peer = bootedPeer(id, voters);
    receive(peer, "c", { kind: "HB", epoch: 1 });
    receive(peer, "c", { kind: "RESIGN", epoch: 1 });
    return peer.state.deadline - peer.now;
  });
  // 150 ms is the shortest timeout: a turn is an eighth of it.
  assert.deepEqual(waits, [18.75, 37.5, 56.25]);
});

test("34: the first successor becomes a candidate from unsolicited pre-votes", () => {
  const [b, c] = ["b", "c"].map((id) => {
    const peer = bootedPeer(id, ABC);
    receive(peer, "a", { kind: "HB", epoch: 1 });
    written(peer);
    receive(peer, "a", { kind: "RESIGN", epoch: 1 });
    return peer;
  }) as [ByHand, ByHand];
  assert.deepEqual([b.state.role, sent(b)], ["precandidate", []]);
  const [grant] = sent(c);
  assert.equal(grant?.to, "b");
  feed(b, { kind: "message", from: "c", message: grant.message });
  assert.deepEqual([b.state.role, b.state.epoch], ["candidate", 2]);
});

test("34: the first successor requests pre-votes before the second does, if none arrive unsolicited", () => {
  const peer = bootedPeer("b", ABC);
  receive(peer, "a", { kind: "HB", epoch: 1 });
  receive(peer, "a", { kind: "RESIGN", epoch: 1 });
  assert.ok(peer.state.deadline - peer.now < 18.75);
  timeOut(peer);
  assert.deepEqual(sent(peer).map(({ message }) => message.kind), ["PREVOTE", "PREVOTE"]);
});

test("34: an unsolicited pre-vote is ignored if its sender has a newer voter set", () => {
  const peer = bootedPeer("b", ABC);
  receive(peer, "a", { kind: "HB", epoch: 1 });
  receive(peer, "a", { kind: "RESIGN", epoch: 1 });
  receive(peer, "c", { kind: "PREVOTE_R", epoch: 2, myEpoch: 1, configEpoch: 1 });
  assert.equal(peer.state.role, "precandidate");
  receive(peer, "c", { kind: "PREVOTE_R", epoch: 2, myEpoch: 1 });
  assert.equal(peer.state.role, "candidate");
});

/** A follower of `a` that has heard nothing for `ms`, and whose timer has gone off then. */
function silentFor(ms: number, id: string, voters: readonly string[]): ByHand {
  const peer = bootedPeer(id, voters);
  receive(peer, "a", { kind: "HB", epoch: 1 });
  written(peer);
  peer.now += ms;
  feed(peer, { kind: "timer", generation: peer.state.generation });
  return peer;
}

test("29: a follower whose promise to a silent tracker expires sends the successor a pre-vote and remains a follower", () => {
  assert.deepEqual(sent(silentFor(149, "c", ABC)), []);
  const peer = silentFor(150, "c", ABC);
  assert.deepEqual(sent(peer).map(({ to, message }) => [to, message.kind]), [["b", "PREVOTE_R"]]);
  assert.deepEqual([peer.state.role, peer.state.tracker], ["follower", "a"]);
  timeOut(peer);
  assert.equal(peer.state.role, "precandidate", "the successor may be gone as well");
});

test("29: in a large voter set, the successor of a silent tracker gets a head start", () => {
  const crowd = Array.from({ length: 100 }, (_, i) => `p${i}`);
  const peer = bootedPeer("p50", crowd);
  peer.draw = () => 0;
  receive(peer, "p0", { kind: "HB", epoch: 1 });
  written(peer);
  peer.now += 224;
  feed(peer, { kind: "timer", generation: peer.state.generation });
  assert.deepEqual(sent(peer).map(({ to, message }) => [to, message.kind]), [["p1", "PREVOTE_R"]]);
  peer.now += 1;
  feed(peer, { kind: "timer", generation: peer.state.generation });
  assert.equal(peer.state.role, "precandidate", "the successor may be gone as well");
});

test("34: in a large voter set, peers without a successor turn use randomized timeouts", () => {
  const crowd = Array.from({ length: 100 }, (_, i) => `p${i}`);
  const waits = [0.1, 0.9].map((draw) => {
    const peer = bootedPeer("p50", crowd);
    peer.draw = () => draw;
    receive(peer, "p0", { kind: "HB", epoch: 1 });
    receive(peer, "p0", { kind: "RESIGN", epoch: 1 });
    return peer.state.deadline - peer.now;
  });
  assert.ok(waits[0]! >= 150 && waits[1]! >= waits[0]! + 100, `${waits} ms`);
});

test("29: the successor becomes a candidate once a quorum, including itself, suspects the tracker", () => {
  const voters = ["a", "b", "c", "d", "e"];
  const grant = { kind: "PREVOTE_R", epoch: 2, myEpoch: 1 } as const;
  const late = silentFor(150, "b", voters);
  const early = silentFor(149, "b", voters);
  for (const peer of [late, early]) {
    assert.deepEqual([peer.state.role, sent(peer)], ["follower", []]);
    for (const from of ["c", "d"]) {
      assert.deepEqual([peer.state.role, peer.state.tracker], ["follower", "a"]);
      receive(peer, from, grant);
    }
  }
  assert.deepEqual([late.state.role, late.state.epoch], ["candidate", 2]);
  assert.equal(early.state.role, "follower", "its own promise holds");
  early.now += 1;
  feed(early, { kind: "timer", generation: early.state.generation });
  assert.deepEqual([early.state.role, early.state.epoch], ["candidate", 2]);
});

test("29: unsolicited pre-votes that are old or precede the last heartbeat do not start an election", () => {
  const grant = { kind: "PREVOTE_R", epoch: 2, myEpoch: 1 } as const;
  const heard = silentFor(149, "b", ABC);
  receive(heard, "c", grant);
  receive(heard, "a", { kind: "HB", epoch: 1, seq: 2 });
  const old = silentFor(100, "b", ABC);
  receive(old, "c", grant);
  for (const peer of [heard, old]) {
    peer.now = peer.state.lastHeard + 150;
    feed(peer, { kind: "timer", generation: peer.state.generation });
    assert.deepEqual([peer.state.role, peer.state.tracker], ["follower", "a"]);
  }
});

test("with successor disabled, a follower does nothing until its own timeout", () => {
  const peer = bootedPeer("b", ABC, { successor: false });
  receive(peer, "a", { kind: "HB", epoch: 1 });
  written(peer);
  peer.now = peer.state.deadline - 1;
  feed(peer, { kind: "timer", generation: peer.state.generation });
  assert.deepEqual([peer.state.tracker, sent(peer)], ["a", []]);
  timeOut(peer);
  assert.deepEqual(sent(peer).map(({ message }) => message.kind), ["PREVOTE", "PREVOTE"]);
});

test("34: a follower drops its promise only when the current tracker resigns", () => {
  const peer = bootedPeer("c", ABC);
  receive(peer, "a", { kind: "HB", epoch: 1 });
  for (const [from, epoch] of [["b", 1], ["a", 0], ["a", 2]] as const) {
    receive(peer, from, { kind: "RESIGN", epoch });
    assert.equal(peer.state.tracker, "a");
  }
  receive(peer, "a", { kind: "RESIGN", epoch: 1 });
  assert.equal(peer.state.tracker, undefined);
  assert.ok(peer.state.deadline <= peer.now + 20);
  receive(peer, "b", { kind: "PREVOTE", epoch: 2 });
  assert.equal(denied(peer), undefined);
});

test("a follower reacts to the tracker's exit only if downDetector is enabled", () => {
  for (const downDetector of [false, true]) {
    const peer = bootedPeer("c", ABC, { downDetector });
    receive(peer, "a", { kind: "HB", epoch: 1 });
    feed(peer, { kind: "peer_down", peer: "b" });
    assert.equal(peer.state.tracker, "a");
    feed(peer, { kind: "peer_down", peer: "a" });
    assert.equal(peer.state.tracker, downDetector ? undefined : "a");
    assert.equal(peer.state.deadline <= peer.now + 20, downDetector);
  }
});

test("36: a learner follows, but neither campaigns nor votes, and is not counted", () => {
  const peer = makePeer("d", ABC);
  boot(peer, { kind: "ok", record: firstRecord(ABC) });
  assert.equal(traced(peer, "learner")[0]?.why, "not_in_electorate");
  written(peer);
  for (const kind of ["VOTE", "PREVOTE"] as const) {
    receive(peer, "a", { kind, epoch: 5 });
    assert.equal(denied(peer), "learner");
  }
  receive(peer, "a", { kind: "HB", epoch: 5, seq: 1 });
  assert.deepEqual([peer.state.role, peer.state.tracker], ["learner", "a"]);
  assert.deepEqual(sent(peer).map(({ message }) => message.kind), ["HB_R"]);
  feed(peer, { kind: "campaign" });
  assert.deepEqual(peer.effects, []);
  timeOut(peer);
  assert.deepEqual([peer.state.role, peer.state.tracker], ["learner", undefined]);
  assert.deepEqual(sent(peer), []);
});

test("36: learners receive heartbeats and resignations, but do not count towards the lease", () => {
  const peer = bootedPeer("a", ABC);
  feed(peer, { kind: "learners", peers: ["d", "b", "a"] });
  assert.deepEqual(peer.state.learners, ["d"]);
  makeTracker(peer, ["b"]);
  assert.deepEqual(sent(peer).map(({ to }) => to), ["b", "c", "d"]);
  receive(peer, "d", { kind: "HB_R", epoch: 1, seq: 1 });
  assert.equal(isServing(peer.state, peer.now), false);
  feed(peer, { kind: "resign" });
  assert.deepEqual(sent(peer).map(({ to }) => to), ["b", "c", "d"]);
});

test("36: a removed voter's requests and heartbeats change nothing", () => {
  const peer = bootedPeer("a", ABC);
  for (const kind of ["VOTE", "PREVOTE", "HB"] as const) {
    receive(peer, "x", { kind, epoch: 9 });
    assert.deepEqual([peer.state.epoch, peer.state.tracker], [0, undefined]);
  }
});

test("a peer denies a candidate with an older voter set, and does not adopt its epoch", () => {
  const peer = makePeer("a", ABC);
  const config = { epoch: 1, version: 3, voters: ABC };
  boot(peer, { kind: "ok", record: { ...firstRecord(ABC), config, incarnation: 1 } });
  peer.now += 150;
  for (const kind of ["VOTE", "PREVOTE"] as const) {
    receive(peer, "b", { kind, epoch: 2, configEpoch: 1, configVersion: 2 });
    assert.equal(denied(peer), "old_config");
    assert.equal(peer.state.epoch, 0);
  }
  receive(peer, "b", { kind: "VOTE", epoch: 2, configEpoch: 1, configVersion: 3 });
  assert.equal(denied(peer), undefined);
});

test("a heartbeat extends the deadline without resetting the host's timer", () => {
  const peer = bootedPeer("c", ABC);
  receive(peer, "a", { kind: "HB", epoch: 1 });
  written(peer);
  peer.now += 50;
  receive(peer, "a", { kind: "HB", epoch: 1, seq: 2 });
  assert.ok(peer.effects.every(({ kind }) => kind !== "timer"));
  assert.ok(peer.state.deadline > peer.state.armed);
});

test("a candidate ignores replies from another round", () => {
  const peer = bootedPeer("a", ABC);
  makeCandidate(peer, ["b"]);
  written(peer);
  receive(peer, "b", { kind: "VOTE_R", epoch: 0 });
  receive(peer, "b", { kind: "PREVOTE_R", epoch: 1, myEpoch: 0 });
  assert.deepEqual(peer.state.tally, ["a"]);
});
