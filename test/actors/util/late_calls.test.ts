import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { adjustNeededMs, isTimeout, LateCalls } from "../../../src/actors/util/late_calls.ts";

const NOW = 10_000;
const USUAL_MS = 100;

const call = (leftMs: number, more = {}) => ({ method: "work", deadline: NOW + leftMs, ...more });

/** Reports a call of the usual duration that has just finished with `spareMs` left. */
function finish(calls: LateCalls, spareMs: number): void {
  calls.finished(call(spareMs), NOW - USUAL_MS, NOW);
}

/** Returns a queue whose newest call has a second left, after `losses` calls have ended too late. */
function afterLosses(losses: number): LateCalls {
  const calls = new LateCalls();
  calls.queued(call(1_000));
  for (let n = 0; n < 3; n++) finish(calls, 500);
  for (let n = 0; n < losses; n++) finish(calls, 0);
  return calls;
}

describe("LateCalls", () => {
  const DECISIONS: [string, number, ReturnType<typeof call>, boolean][] = [
    ["starts every call until a call is lost", 0, call(1), false],
    ["skips a call that cannot finish after one loss", 1, call(99), true],
    ["starts a call that can finish after one loss", 1, call(100), false],
    ["demands more time after each further loss", 2, call(199), true],
    ["demands at most four durations and 100 ms", 20, call(500), false],
    ["demands that much in a lasting overload", 20, call(499), true],
    ["lets no call give way to another method", 20, call(1, { method: "other" }), false],
    ["lets no task give way to another priority", 20, call(1, { priority: 1 }), false],
    ["takes priority 0 for the default", 20, call(1, { priority: 0 }), true],
    ["never skips a call without a timeout", 20, call(Infinity), false],
  ];
  for (const [title, losses, next, isSkipped] of DECISIONS) {
    it(title, () => assert.equal(afterLosses(losses).isTooLate(next, NOW), isSkipped));
  }

  const LATER_CALLS: [string, number, number, boolean][] = [
    ["skips for a later call that can finish", 101, 1, true],
    ["does not skip for a later call that cannot finish", 100, 1, false],
    ["does not skip for a call with the same deadline", 150, 150, false],
    ["skips below the middle between the duration and the later call's time", 300, 199, true],
    ["does not skip from that middle on", 300, 200, false],
  ];
  for (const [title, laterMs, leftMs, isSkipped] of LATER_CALLS) {
    it(title, () => {
      const calls = afterLosses(20);
      calls.queued(call(laterMs));
      calls.queued(call(Infinity));
      assert.equal(calls.isTooLate(call(leftMs), NOW), isSkipped);
    });
  }

  it("does not skip for a call that has left the queue", () => {
    const calls = afterLosses(1);
    const [older, newest] = [call(900), call(1_000)];
    calls.queued(older);
    calls.queued(newest);
    calls.dequeued(older);
    assert.equal(calls.isTooLate(call(1), NOW), true);
    calls.dequeued(newest);
    assert.equal(calls.isTooLate(call(1), NOW), false);
  });

  it("counts no loss for a call that could not have given way", () => {
    const calls = new LateCalls();
    for (let n = 0; n < 5; n++) finish(calls, 0);
    calls.queued(call(1_000));
    assert.equal(calls.isTooLate(call(1), NOW), false);
  });

  for (const [leftMs, isLoss] of [[100, true], [101, false]] as const) {
    it(`counts ${isLoss ? "a" : "no"} loss for a skipped call with ${leftMs} ms left`, () => {
      const calls = afterLosses(2);
      assert.equal(calls.isTooLate(call(leftMs), NOW), true);
      finish(calls, 500);
      assert.equal(calls.isTooLate(call(250), NOW), isLoss);
    });
  }

  const REPLIES: [string, number, string, boolean][] = [
    ["counts a loss if the caller gives up on a narrow reply", 100, "a", true],
    ["counts no loss for a reply with more time", 101, "a", false],
    ["counts no second loss for a reply after the deadline", 0, "a", false],
    ["counts no loss for the timeout of another call", 100, "b", false],
  ];
  for (const [title, spareMs, id, isLoss] of REPLIES) {
    it(title, () => {
      const calls = afterLosses(0);
      calls.replied({ ...call(spareMs), id: "a" }, NOW);
      calls.cancelled(id, NOW);
      finish(calls, 500);
      assert.equal(calls.isTooLate(call(1), NOW), isLoss);
    });
  }

  for (const [ages, isLoss] of [[[1_002, 501, 0], false], [[1_001, 500, 0], true]] as const) {
    it(`${isLoss ? "remembers" : "forgets"} a reply after ${ages[0]} ms`, () => {
      const calls = afterLosses(0);
      for (const age of ages) calls.replied({ ...call(1 - age), id: `${age}` }, NOW - age);
      calls.cancelled(`${ages[0]}`, NOW);
      finish(calls, 500);
      assert.equal(calls.isTooLate(call(1), NOW), isLoss);
    });
  }

  it("lowers its demand by a twentieth of the time spent working", () => {
    const calls = afterLosses(2);
    // Overlapping calls count their common time once.
    for (let n = 0; n < 2; n++) calls.finished(call(5_000), NOW + 100, NOW + 300);
    assert.deepEqual([189, 190].map((ms) => calls.isTooLate(call(ms), NOW)), [true, false]);
  });

  it("takes the median of the last three to five durations of calls with a timeout", () => {
    const calls = new LateCalls();
    const usual = [10, 5_000, 20, 30, 40, 50, 1].map((ms) => {
      calls.finished(call(Infinity), NOW, NOW);
      calls.finished(call(1), NOW - ms, NOW);
      return calls.usualMs(call(0));
    });
    assert.deepEqual(usual, [Infinity, Infinity, 20, 30, 30, 40, 30]);
  });
});

it("adjustNeededMs() lowers the time steadily, and raises it for a loss", () => {
  const CASES = [
    [100, 200, undefined, 90],
    [5, 200, undefined, 0],
    [100, 200, 50, 140],
    [280, 0, 50, 300],
    [1_000, 200, 50, 990],
  ] as const;
  for (const [neededMs, workMs, lostMs, expected] of CASES) {
    assert.equal(adjustNeededMs(neededMs, workMs, lostMs), expected);
  }
});

it("isTimeout() allows for a deadline that has moved in transit", () => {
  assert.deepEqual([-1, 499, 500].map((ms) => isTimeout(call(ms), NOW)), [true, true, false]);
});
