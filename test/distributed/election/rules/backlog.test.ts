import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { isServing, leaseUntil } from "../../../../src/distributed/election/mod.ts";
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
  timeOut,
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

describe("a tracker whose lag stays the same", () => {
  /** Runs rounds of 200 ms whose replies arrive too late. Returns how long the role lasts. */
  function timeInRole(lag: number, replies: boolean): number {
    const tracker = servingTracker();
    const from = tracker.now;
    tracker.state = { ...tracker.state, lag };
    while (tracker.state.role === "tracker" && tracker.now < from + 10_000) {
      tracker.now += 200;
      if (replies) receive(tracker, "b", { kind: "HB_R", epoch: 1, seq: tracker.state.seq });
      timeOut(tracker);
      assert.ok(!isServing(tracker.state, tracker.now));
    }
    return tracker.now - from;
  }

  it("keeps its role without a lease, for at most eight minimum timeouts", () => {
    assert.equal(timeInRole(150, true), 8 * 150);
  });

  it("steps down if its lag does not explain the missing replies", () => {
    assert.equal(timeInRole(0, true), 200);
    assert.equal(timeInRole(150, false), 400);
  });
});

describe("a tracker whose voters lag", () => {
  it("waits for their replies for as long as they have reported, but not for a learner's", () => {
    const rolesAfter = (from: string): string[] => {
      const tracker = bootedPeer("a", [...ABC, "e", "f"]);
      makeTracker(tracker, ["b", "c"]);
      for (const voter of ["b", "c"]) receive(tracker, voter, { kind: "HB_R", epoch: 1 });
      receive(tracker, from, { kind: "HB_R", epoch: 1, lag: 300 });
      return [400, 100].map((ms) => {
        tracker.now += ms;
        timeOut(tracker);
        return tracker.state.role;
      });
    };
    assert.deepEqual(rolesAfter("b"), ["tracker", "follower"]);
    assert.equal(rolesAfter("d")[0], "follower");
  });

  it("keeps its role for 80 minimum timeouts while a lagging quorum keeps replying", () => {
    const timeInRole = (repliesForMs: number, voters = ["b", "c"]): number => {
      const tracker = servingTracker();
      const from = tracker.now;
      while (tracker.state.role === "tracker" && tracker.now < from + 60_000) {
        tracker.now += 200;
        const reply = { kind: "HB_R", epoch: 1, seq: 1, lag: 75 } as const;
        if (tracker.now - from <= repliesForMs) {
          for (const voter of voters) receive(tracker, voter, reply);
        }
        timeOut(tracker);
        assert.ok(!isServing(tracker.state, tracker.now));
      }
      return tracker.now - from;
    };
    assert.equal(timeInRole(Infinity), 80 * 150);
    assert.equal(timeInRole(1_000), 1_000 + 8 * 150);
    assert.ok(timeInRole(Infinity, ["b"]) <= 8 * 150, "one slow voter is no lagging quorum");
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
