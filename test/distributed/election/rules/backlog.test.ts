import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { leaseUntil } from "../../../../src/distributed/election/mod.ts";
import {
  bootedPeer,
  type ByHand,
  feed,
  makeTracker,
  receive,
  sent,
  sentAfterWrite,
  sentKinds,
  steps,
} from "../support/by_hand.ts";

const ABC = ["a", "b", "c"];

/** Returns the tracker `a`, which has just sent a heartbeat and gained its lease. */
function servingTracker(): ByHand {
  const tracker = bootedPeer("a", ABC);
  makeTracker(tracker, ["b"]);
  receive(tracker, "b", { kind: "HB_R", epoch: 1 });
  return tracker;
}

function workAfter(tracker: ByHand, ms: number): string[] {
  tracker.now += ms;
  feed(tracker, { kind: "busy" });
  return sentKinds(tracker);
}

describe("a tracker with a backlog", () => {
  it("repeats its heartbeat whenever it has been silent for 100 ms", () => {
    const tracker = servingTracker();
    assert.deepEqual(workAfter(tracker, 99), []);
    assert.deepEqual(workAfter(tracker, 1), ["HB b", "HB c"]);
    const { message } = sent(tracker)[0]!;
    assert.deepEqual(message, { ...message, seq: 1, needsNoReply: true });
    assert.deepEqual(steps(tracker), [{ kind: "backlog", epoch: 1, ms: 100 }]);
    assert.deepEqual(workAfter(tracker, 99), []);
    assert.deepEqual(workAfter(tracker, 1), ["HB b", "HB c"]);
  });

  it("does not extend its lease, even if a follower replies to the repetition", () => {
    const tracker = servingTracker();
    const until = leaseUntil(tracker.state);
    workAfter(tracker, 100);
    for (const from of ["b", "c"]) receive(tracker, from, { kind: "HB_R", epoch: 1 });
    assert.equal(leaseUntil(tracker.state), until);
  });

  it("stops repeating eight minimum timeouts after its lease was last renewed", () => {
    assert.notDeepEqual(workAfter(servingTracker(), 8 * 150 - 1), []);
    assert.deepEqual(workAfter(servingTracker(), 8 * 150), []);
  });

  it("keeps repeating if it is the only voter", () => {
    const tracker = bootedPeer("a", ["a"]);
    feed(tracker, { kind: "learners", peers: ["d"] });
    makeTracker(tracker, []);
    assert.deepEqual(workAfter(tracker, 60_000), ["HB d"]);
  });
});

describe("a follower that receives a repeated heartbeat", () => {
  const REPEATED = { kind: "HB", epoch: 1, needsNoReply: true } as const;

  it("restarts its timeout without replying, and repeats nothing itself", () => {
    const follower = bootedPeer("b", ABC, { epoch: 1 });
    receive(follower, "a", REPEATED);
    assert.deepEqual([follower.state.tracker, follower.state.lastHeard], ["a", follower.now]);
    assert.deepEqual([sent(follower), sentAfterWrite(follower)], [[], []]);
    assert.deepEqual(workAfter(follower, 100), []);
  });

  it("stores a higher epoch, and reports its own epoch to an outdated tracker", () => {
    const behind = bootedPeer("b", ABC);
    receive(behind, "a", REPEATED);
    assert.equal(behind.record.epoch, 1);

    const ahead = bootedPeer("b", ABC, { epoch: 2 });
    receive(ahead, "a", REPEATED);
    assert.deepEqual(sentKinds(ahead), ["HB_R a"]);
  });
});
