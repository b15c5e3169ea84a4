import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  FOREVER,
  isServing,
  NEVER,
  type State,
  stepDownAt,
} from "../../../../src/distributed/election/mod.ts";
import {
  bootedPeer,
  type ByHand,
  feed,
  makeTracker,
  receive,
  timeOut,
} from "../support/by_hand.ts";

const ABC = ["a", "b", "c"];
const [TIMEOUT_MS, LEASE_MS] = [150, 135];

/** Returns the tracker `a`, which has just sent a heartbeat and gained its lease. */
function servingTracker(): ByHand {
  const tracker = bootedPeer("a", ABC);
  makeTracker(tracker, ["b"]);
  receive(tracker, "b", { kind: "HB_R", epoch: 1 });
  return tracker;
}

/** Calls `round` before each heartbeat is due, and returns how long the role lasts. */
function timeInRole(roundMs: number, round: (tracker: ByHand, elapsedMs: number) => void): number {
  const tracker = servingTracker();
  const from = tracker.now;
  while (tracker.state.role === "tracker" && tracker.now < from + 60_000) {
    tracker.now += roundMs;
    round(tracker, tracker.now - from);
    feed(tracker, { kind: "timer", generation: tracker.state.generation });
  }
  return tracker.now - from;
}

describe("stepDownAt()", () => {
  const tracker = bootedPeer("a", [...ABC, "d", "e"]);
  makeTracker(tracker, ["b", "c"]);
  /** All voters acknowledged a heartbeat that was sent at the time 0. */
  const base: State = {
    ...tracker.state,
    acks: [NEVER, 0, 0, 0, 0],
    ackBase: 0,
    servedAt: 0,
    graceUntil: NEVER,
  };
  const lagging = (lags: Record<string, number>, reportedAt = NEVER): State["lagging"] =>
    Object.entries(lags).map(([peer, lag]) => ({
      peer,
      lag,
      since: reportedAt,
      reportedAt,
      seq: 1,
      sentAt: NEVER,
    }));
  const slow = { b: LEASE_MS, c: LEASE_MS, d: LEASE_MS };

  const cases: Record<string, readonly [Partial<State>, number]> = {
    "the end of the lease": [{}, LEASE_MS],
    "never, for a quorum of one": [{ ackBase: FOREVER }, FOREVER],
    "the end of a later grace": [{ graceUntil: 5_000 }, 5_000],
    "no later for its own lag without a backlog": [{ lag: 300, repeatedAt: 0 }, LEASE_MS],
    "later by its own lag with a backlog": [{ lag: 300, repeatedAt: 1 }, LEASE_MS + 300],
    "no later if enough voters are fast": [{ lagging: lagging({ b: 600, c: 600 }) }, LEASE_MS],
    "later by the lag of the fastest voters": [
      { lagging: lagging({ b: 600, c: 75, d: 300 }) },
      LEASE_MS + 75,
    ],
    "later by the lag of the voters that backed the lease": [
      { acks: [NEVER, 0, 0, -1, NEVER], lagging: lagging({ b: 600 }) },
      LEASE_MS + 600,
    ],
    "later by the sum of both lags": [
      { lag: 300, repeatedAt: 1, lagging: lagging(slow) },
      2 * LEASE_MS + 300,
    ],
    "at most four maximum timeouts after the lease": [
      { lag: 1e6, repeatedAt: 1, servedAt: 1_000 },
      LEASE_MS + 4 * 300,
    ],
    "at most eight minimum timeouts after it served": [{ lag: 1e6, repeatedAt: 1 }, 8 * TIMEOUT_MS],
    "eight timeouts after the reports of a slow quorum": [
      { lagging: [...lagging(slow, 2_000), ...lagging({ e: 600 }, 3_000)] },
      2_000 + 8 * TIMEOUT_MS,
    ],
    "at most 80 timeouts after it served": [{ lagging: lagging(slow, 1e6) }, 80 * TIMEOUT_MS],
    "no later if that quorum needs the tracker": [
      { lagging: lagging({ b: 600, c: 600 }, 2_000) },
      LEASE_MS,
    ],
    "no later if that quorum needs learners": [
      { lagging: lagging({ b: 600, c: 600, x: 600, y: 600 }, 2_000) },
      LEASE_MS,
    ],
    "eight timeouts after the reports of a little lag, if its own lag is long": [
      { lag: LEASE_MS, lagging: lagging({ b: 37, c: 37, d: 37 }, 2_000) },
      2_000 + 8 * TIMEOUT_MS,
    ],
    "only later by a quorum's lag that is shorter than the lease": [
      { lagging: lagging({ ...slow, d: LEASE_MS - 1 }, 2_000) },
      2 * LEASE_MS - 1,
    ],
  };
  for (const [title, [changes, expected]] of Object.entries(cases)) {
    it(`returns ${title}`, () => assert.equal(stepDownAt({ ...base, ...changes }), expected));
  }
});

describe("a tracker without a lease", () => {
  it("keeps its role for eight minimum timeouts while its backlog delays the replies", () => {
    const round = (replies: boolean) => (tracker: ByHand): void => {
      tracker.state = { ...tracker.state, lag: 150 };
      feed(tracker, { kind: "busy" });
      if (replies) receive(tracker, "b", { kind: "HB_R", epoch: 1, seq: tracker.state.seq });
      assert.ok(!isServing(tracker.state, tracker.now));
    };
    assert.equal(timeInRole(200, round(true)), 8 * TIMEOUT_MS);
    assert.equal(timeInRole(200, round(false)), 400);
  });

  it("keeps its role for 80 minimum timeouts while a slow quorum keeps replying", () => {
    const repliesFor = (ms: number) => (tracker: ByHand, elapsedMs: number): void => {
      if (elapsedMs > ms) return;
      for (const from of ["b", "c"]) receive(tracker, from, { kind: "HB_R", epoch: 1, lag: 150 });
    };
    assert.equal(timeInRole(200, repliesFor(Infinity)), 80 * TIMEOUT_MS);
    assert.equal(timeInRole(200, repliesFor(1_000)), 1_000 + 8 * TIMEOUT_MS);
  });

  it("gets a grace after one stall of any length", () => {
    const tracker = servingTracker();
    tracker.now += 60_000;
    feed(tracker, { kind: "lag", ms: 600 });
    timeOut(tracker);
    assert.deepEqual(
      [tracker.state.role, stepDownAt(tracker.state)],
      ["tracker", tracker.now + 600],
    );
  });

  it("gets a grace for the stall that accompanies a system sleep", () => {
    const tracker = servingTracker();
    tracker.now += 2_000;
    feed(tracker, { kind: "slept", ms: 3_600_000 });
    feed(tracker, { kind: "lag", ms: 600 });
    tracker.now += 500;
    feed(tracker, { kind: "timer", generation: tracker.state.generation });
    receive(tracker, "b", { kind: "HB_R", epoch: 1, seq: tracker.state.seq });
    assert.ok(isServing(tracker.state, tracker.now));
  });

  it("gets no further grace for changes of its lag after eight minimum timeouts", () => {
    const ms = timeInRole(100, (tracker, elapsedMs) => {
      feed(tracker, { kind: "lag", ms: elapsedMs % 200 === 0 ? 75 : 37.5 });
    });
    assert.equal(ms, 8 * TIMEOUT_MS + 100);
  });

  it("gets no further grace for jumps of the wall clock after eight minimum timeouts", () => {
    const ms = timeInRole(40, (tracker) => void feed(tracker, { kind: "slept", ms: 20 }));
    assert.equal(ms, 8 * TIMEOUT_MS + 40);
  });
});

describe("a tracker whose lag keeps changing", () => {
  it("still notices a missing voter", () => {
    const tracker = servingTracker();
    for (let round = 0; round < 200; round++) {
      feed(tracker, { kind: "lag", ms: round % 2 === 0 ? 300 : 150 });
      timeOut(tracker);
      receive(tracker, "b", { kind: "HB_R", epoch: 1, seq: tracker.state.seq });
    }
    assert.deepEqual(tracker.state.missing, ["c"]);
  });
});
