import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { isServing, readMessage } from "../../../src/distributed/election/mod.ts";
import {
  bootedPeer,
  type ByHand,
  feed,
  makeTracker,
  receive,
  sent,
  timeOut,
  written,
} from "./support/by_hand.ts";

const ABC = ["a", "b", "c"];

function acknowledge(tracker: ByHand, from: string, fields: object = {}): void {
  const { epoch, seq } = tracker.state;
  receive(tracker, from, { kind: "HB_R", epoch, seq, ...fields });
}

/** Runs rounds that `b` acknowledges. Returns the rounds, counted from 1, that `peer` receives. */
function roundsTo(tracker: ByHand, peer: string, count: number): number[] {
  const received: number[] = [];
  for (let round = 1; round <= count; round++) {
    timeOut(tracker);
    if (sent(tracker).some(({ to }) => to === peer)) received.push(round);
    acknowledge(tracker, "b");
  }
  return received;
}

/** Returns the tracker `a`, whose learner `d` has acknowledged the last round with `fields`. */
function trackerAfterReply(fields: object): ByHand {
  const tracker = bootedPeer("a", ABC);
  feed(tracker, { kind: "learners", peers: ["d"] });
  makeTracker(tracker, ["b"]);
  acknowledge(tracker, "b");
  acknowledge(tracker, "d", fields);
  return tracker;
}

describe("a follower's reply", () => {
  it("reports lag in whole milliseconds, and has no such field without lag", () => {
    const follower = bootedPeer("b", ABC, { epoch: 1 });
    const replyToHeartbeat = (): object => {
      receive(follower, "a", { kind: "HB", epoch: 1 });
      return sent(follower)[0]!.message;
    };
    written(follower);
    assert.ok(!("lag" in replyToHeartbeat()));
    feed(follower, { kind: "lag", ms: 37.5 });
    const reply = replyToHeartbeat();
    assert.deepEqual(readMessage(reply), { ...reply, lag: 37 });
    assert.equal(readMessage({ ...reply, lag: "37" }), undefined);
  });
});

describe("a tracker", () => {
  it("learns of lag before the follower's epoch is on disk, but gains no lease from that", () => {
    const tracker = bootedPeer("a", ABC);
    makeTracker(tracker, ["b"]);
    const follower = bootedPeer("c", ABC);
    feed(follower, { kind: "lag", ms: 600 });
    receive(follower, "a", sent(tracker)[0]!.message);
    receive(tracker, "c", sent(follower)[0]!.message);
    assert.equal(isServing(tracker.state, tracker.now), false);
    acknowledge(tracker, "b");
    assert.deepEqual(roundsTo(tracker, "c", 12), [12]);
  });

  it("sends every heartbeat to a follower that reports no lag, even if it is silent", () => {
    assert.deepEqual(roundsTo(trackerAfterReply({}), "d", 4), [1, 2, 3, 4]);
  });

  it("sends one heartbeat for each period of lag to a follower that owes a reply", () => {
    assert.deepEqual(roundsTo(trackerAfterReply({ lag: 150 }), "d", 8), [1, 4, 7]);
  });

  it("sends the next heartbeat once the follower has acknowledged the last, but no earlier one", () => {
    const tracker = trackerAfterReply({ lag: 600 });
    roundsTo(tracker, "d", 2);
    acknowledge(tracker, "d", { seq: 1, lag: 600 });
    assert.deepEqual(roundsTo(tracker, "d", 2), []);
    acknowledge(tracker, "d", { seq: 2, lag: 600 });
    assert.deepEqual(roundsTo(tracker, "d", 2), [1]);
  });

  it("counts at most 2 s of a follower's lag at first, because it may be a single pause", () => {
    assert.deepEqual(roundsTo(trackerAfterReply({ lag: 1e9 }), "d", 100), [1, 41, 81]);
  });

  it("counts more lag as far as it has lasted, up to 16 maximum timeouts", () => {
    const tracker = trackerAfterReply({ lag: 1e9 });
    roundsTo(tracker, "d", 20);
    acknowledge(tracker, "d", { lag: 1e9 });
    assert.deepEqual(roundsTo(tracker, "d", 100), [1, 61]);
    acknowledge(tracker, "d", { lag: 1e9 });
    assert.deepEqual(roundsTo(tracker, "d", 100), [1, 97]);
  });

  it("keeps the lag that its predecessor counted, but does not assume that it lasted longer", () => {
    for (const [lag, rounds] of [[600, [1, 41, 81]], [3_000, [1, 61]]] as const) {
      const successor = bootedPeer("c", ABC);
      feed(successor, { kind: "learners", peers: ["d"] });
      receive(successor, "a", { kind: "HB", epoch: 1, slow: [{ peer: "d", lag }] });
      makeTracker(successor, ["b"]);
      acknowledge(successor, "b");
      acknowledge(successor, "d", { lag: 1e9 });
      assert.deepEqual(roundsTo(successor, "d", 100), rounds);
    }
  });

  it("ends the pacing when the follower reports no lag", () => {
    const tracker = trackerAfterReply({ lag: 600 });
    acknowledge(tracker, "d");
    assert.deepEqual(roundsTo(tracker, "d", 3), [1, 2, 3]);
  });

  it("ends the pacing when that follower reconnects, but not when another peer does", () => {
    const tracker = trackerAfterReply({ lag: 600 });
    feed(tracker, { kind: "peer_changed", peer: "c" });
    feed(tracker, { kind: "learners", peers: ["d", "e"] });
    assert.deepEqual(roundsTo(tracker, "d", 3), [1]);
    feed(tracker, { kind: "peer_changed", peer: "d" });
    assert.deepEqual(roundsTo(tracker, "d", 3), [1, 2, 3]);
  });

  it("skips a lagging voter only while the lease does not depend on it", () => {
    const tracker = trackerAfterReply({});
    acknowledge(tracker, "c", { lag: 600 });
    assert.deepEqual(roundsTo(tracker, "c", 3), [1]);

    const dependent = trackerAfterReply({});
    acknowledge(dependent, "b", { lag: 600 });
    for (let round = 0; round < 2; round++) {
      timeOut(dependent);
      assert.ok(sent(dependent).some(({ to }) => to === "b"));
    }
  });

  it("lets its successor pace a slow peer from the start", () => {
    const tracker = trackerAfterReply({ lag: 600 });
    timeOut(tracker);
    const heartbeat = readMessage(sent(tracker)[0]!.message)!;
    assert.equal(readMessage({ ...heartbeat, slow: [null] }), undefined);
    const successor = bootedPeer("c", ABC);
    feed(successor, { kind: "learners", peers: ["d"] });
    receive(successor, "a", heartbeat);
    makeTracker(successor, ["b"]);
    assert.ok(sent(successor).some(({ to }) => to === "d"));
    acknowledge(successor, "b");
    assert.deepEqual(roundsTo(successor, "d", 12), [12]);
  });

  it("paces its repeated heartbeats too", () => {
    const tracker = trackerAfterReply({ lag: 600 });
    roundsTo(tracker, "d", 1);
    tracker.now += 100;
    feed(tracker, { kind: "busy" });
    assert.deepEqual(sent(tracker).map(({ to }) => to), ["b", "c"]);
  });
});
