import assert from "node:assert/strict";
import { test } from "node:test";
import { candidacyOf, firstRecord } from "../../../src/distributed/election/mod.ts";
import {
  boot,
  bootedPeer,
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
import { settledNetwork } from "./support/network.ts";

const ABC = ["a", "b", "c"];

test("13: a tracker that is asked to campaign resigns, and waits a full timeout before it campaigns", () => {
  const peer = bootedPeer("a", ABC);
  makeTracker(peer, ["b"]);
  feed(peer, { kind: "campaign" });
  assert.deepEqual([peer.state.role, peer.state.epoch], ["follower", 1]);
  assert.deepEqual(sent(peer).map(({ message }) => message.kind), ["RESIGN", "RESIGN"]);
  assert.ok(peer.state.deadline - peer.now >= 150);
});

test("a follower that is asked to campaign starts a pre-vote at once, but keeps its promise", () => {
  const peer = bootedPeer("a", ABC);
  receive(peer, "b", { kind: "HB", epoch: 1 });
  written(peer);
  feed(peer, { kind: "campaign" });
  assert.deepEqual([peer.state.role, peer.state.tracker], ["precandidate", undefined]);
  assert.equal(sent(peer).length, 2);
  receive(peer, "c", { kind: "PREVOTE_R", epoch: 2, myEpoch: 1 });
  assert.equal(peer.state.role, "precandidate", "its promise to the tracker still binds");
  assert.ok(peer.state.deadline >= peer.state.lastHeard + 150);
  timeOut(peer);
  receive(peer, "c", { kind: "PREVOTE_R", epoch: 2, myEpoch: 1 });
  assert.equal(peer.state.role, "candidate");
});

test("a follower's forced campaign does not disrupt a tracker that the other peers still follow", () => {
  const { network, tracker } = settledNetwork({ peers: 5, seed: 14 });
  const before = network.wins.length;
  const follower = network.ids.find((id) => id !== tracker)!;
  network.feed(follower, { kind: "campaign" });
  network.run(network.now + 1000);
  assert.equal(network.wins.length, before);
  assert.equal(network.agreed(), tracker);
});

test("a higher epoch in the registry makes a tracker step down, and is ignored by followers", () => {
  const peer = bootedPeer("a", ABC);
  feed(peer, { kind: "registry_epoch", epoch: 7 });
  assert.equal(peer.state.epoch, 0);
  makeTracker(peer, ["b"]);
  feed(peer, { kind: "registry_epoch", epoch: 1 });
  assert.equal(peer.state.role, "tracker");
  feed(peer, { kind: "registry_epoch", epoch: 7 });
  assert.deepEqual([peer.state.role, peer.record.epoch], ["follower", 7]);
});

test("two trackers in one epoch report a violation, and the tracker with the larger URI steps down", () => {
  const larger = bootedPeer("b", ABC);
  makeTracker(larger, ["c"]);
  receive(larger, "a", { kind: "HB", epoch: 1 });
  assert.deepEqual(traced(larger, "violation")[0]?.peers, ["b", "a"]);
  assert.deepEqual([larger.state.role, larger.state.tracker], ["follower", "a"]);

  const smaller = bootedPeer("a", ABC);
  makeTracker(smaller, ["c"]);
  receive(smaller, "b", { kind: "HB", epoch: 1 });
  assert.equal(traced(smaller, "violation").length, 1);
  assert.equal(smaller.state.role, "tracker");

  const follower = bootedPeer("c", ABC);
  receive(follower, "b", { kind: "HB", epoch: 1 });
  receive(follower, "a", { kind: "HB", epoch: 1 });
  assert.equal(traced(follower, "violation").length, 1);
  assert.equal(follower.state.tracker, "a");
  receive(follower, "b", { kind: "HB", epoch: 1 });
  assert.equal(follower.state.tracker, "a");
});

test("event loop lag extends a follower's timeout up to a limit, until the lag ends", () => {
  const peer = bootedPeer("a", ABC);
  receive(peer, "b", { kind: "HB", epoch: 1 });
  const { deadline } = peer.state;
  feed(peer, { kind: "lag", ms: 100 });
  assert.equal(peer.state.deadline, deadline + 100);
  assert.deepEqual(traced(peer, "lag"), [{ kind: "lag", ms: 100, deadline: deadline + 100 }]);
  feed(peer, { kind: "lag", ms: 1e9 });
  assert.equal(peer.state.deadline, deadline + 16 * 300);
  feed(peer, { kind: "lag", ms: 0 });
  assert.equal(peer.state.deadline, deadline);
});

test("candidacyOf() reports the vote count only during a candidacy", () => {
  const peer = bootedPeer("a", ABC);
  assert.equal(candidacyOf(peer.state), undefined);
  makeCandidate(peer, ["b"]);
  written(peer);
  assert.deepEqual(candidacyOf(peer.state), { epoch: 1, votes: 1, needed: 2 });
});

test("step() does not modify its input state and is deterministic", () => {
  const peer = bootedPeer("a", ABC);
  makeTracker(peer, ["b"]);
  const before = peer.state;
  const copy = structuredClone(before);
  receive(peer, "b", { kind: "HB_R", epoch: 1, seq: 1 });
  const first = { state: peer.state, effects: peer.effects };
  peer.state = before;
  receive(peer, "b", { kind: "HB_R", epoch: 1, seq: 1 });
  assert.deepEqual({ state: peer.state, effects: peer.effects }, first);
  assert.deepEqual(before, copy);
  assert.deepEqual(JSON.parse(JSON.stringify(first.state)).acks, first.state.acks);
});

test("a peer ignores events before boot and after stop, and ignores a second boot", () => {
  const peer = makePeer("a", ABC);
  receive(peer, "b", { kind: "HB", epoch: 1 });
  assert.deepEqual(peer.effects, []);
  boot(peer, { kind: "ok", record: firstRecord(ABC) });
  boot(peer, { kind: "missing" });
  assert.equal(peer.state.role, "follower");
  feed(peer, { kind: "stop" });
  receive(peer, "b", { kind: "HB", epoch: 1 });
  assert.deepEqual(peer.effects, []);
});

test("a peer postpones elections while no quorum is reachable, and campaigns soon after one is", () => {
  const peer = makePeer("a", ["a", "b", "c", "d", "e"]);
  boot(peer, { kind: "ok", record: peer.record });
  feed(peer, { kind: "reach", voters: 1 });
  for (let round = 0; round < 3; round++) {
    timeOut(peer);
    assert.deepEqual([sent(peer), peer.state.role], [[], "follower"]);
  }
  feed(peer, { kind: "reach", voters: 2 });
  const { timeoutMin } = peer.state.settings;
  assert.ok(peer.state.deadline - peer.now <= timeoutMin / 2);
  timeOut(peer);
  assert.equal(sent(peer).length, 4);
  assert.equal(peer.state.role, "precandidate");
});

test("a large new cluster delays its first election until all voters are present or no more arrive", () => {
  const crowd = Array.from({ length: 100 }, (_, i) => `p${i}`);
  const peer = makePeer("p0", crowd);
  peer.draw = () => 0;
  boot(peer, { kind: "ok", record: firstRecord(crowd) });
  feed(peer, { kind: "reach", voters: 0 });
  feed(peer, { kind: "reach", voters: 50 });
  const first = peer.state.deadline;
  assert.ok(first - peer.now >= 1_000, `${first - peer.now} ms`);
  peer.now += 500;
  feed(peer, { kind: "reach", voters: 51 });
  assert.equal(peer.state.deadline, first + 500);
  feed(peer, { kind: "reach", voters: 99 });
  assert.ok(peer.state.deadline - peer.now < 100, `${peer.state.deadline - peer.now} ms`);
});

test("in a large new cluster, the first voter in the set campaigns before all others", () => {
  const crowd = Array.from({ length: 100 }, (_, i) => `p${i}`);
  const [first, second] = crowd.slice(0, 2).map((id) => {
    const peer = makePeer(id, crowd);
    peer.draw = () => 0;
    boot(peer, { kind: "ok", record: firstRecord(crowd) });
    feed(peer, { kind: "reach", voters: 0 });
    feed(peer, { kind: "reach", voters: 99 });
    return peer.state.deadline - peer.now;
  });
  assert.ok(first! + 1_000 < second!, `${first} and ${second} ms`);
});

test("a candidate abandons its round when no quorum is reachable", () => {
  const peer = bootedPeer("a", ABC);
  makeCandidate(peer, ["b"]);
  written(peer);
  feed(peer, { kind: "reach", voters: 0 });
  timeOut(peer);
  assert.deepEqual([peer.state.role, peer.state.votedFor, sent(peer)], ["follower", "a", []]);
  assert.ok(peer.state.deadline > peer.now, "it looks again");
});
