// Tests the limits of the pure rules that choose a download's next request.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  chooseDuplicateRequest,
  nextRequest,
  WHEN_REPLACEABLE,
  WHEN_SLOW,
  WHEN_STALLED,
} from "../../../../../src/p2p/sharing/download/schedule.ts";

function holder(id: string, more = {}) {
  return { id, inFlight: 0, window: 8, delivered: 100, lacks: new Set<number>(), ...more };
}

function chunks(count: number): Set<number> {
  return new Set(Array(count).keys());
}

test("a holder gets no more than its share while another holder can help", () => {
  const full = { inFlight: 3, window: 3 };
  for (
    const [own, other, unrequested, isChosen] of [
      [{ inFlight: 1, delivered: 0 }, full, 1, true],
      [{ inFlight: 2, delivered: 1 }, full, 99, false],
      [{ inFlight: 3, delivered: 2 }, full, 99, true],
      [{ inFlight: 5 }, full, 3, false],
      [{ inFlight: 5 }, full, 4, true],
      [{ inFlight: 2 }, full, 3, true],
      [{ inFlight: 5 }, { ...full, delivered: 0 }, 5, false],
      [{ inFlight: 5, delivered: 0 }, { window: 0, delivered: 0 }, 1, true],
      [{ inFlight: 5, delivered: 0 }, { ...full, lacks: chunks(1) }, 1, true],
    ] as const
  ) {
    const choice = nextRequest(chunks(unrequested), [holder("a", own), holder("b", other)]);
    assert.equal(choice?.holder === "a", isChosen, JSON.stringify([own, other, unrequested]));
  }
});

test("a slow holder gets a second request, except in a crowd", () => {
  const slow = { inFlight: 1, window: 2, msPerChunk: 501 };
  for (
    const [own, downloading, isChosen] of [
      [slow, 3, false],
      [slow, 2, true],
      [{ ...slow, inFlight: 0 }, 3, true],
      [{ ...slow, window: 3 }, 3, true],
      [{ ...slow, msPerChunk: 500 }, 3, true],
    ] as const
  ) {
    const others = Array(downloading).fill(holder("b", { lacks: chunks(1) }));
    const choice = nextRequest(chunks(1), [holder("a", own), ...others]);
    assert.equal(choice?.holder === "a", isChosen, JSON.stringify([own, downloading]));
  }
});

test("the delay of a duplicate depends on what is known about the idle holder", () => {
  const delays = (idle) => [WHEN_REPLACEABLE, WHEN_SLOW, WHEN_STALLED].map((delay) => delay(idle));
  assert.deepEqual(delays({}), [50, 1_000, Infinity]);
  assert.deepEqual(delays({ roundTripMs: 100 }), [400, 1_000, Infinity]);
  assert.deepEqual(delays({ msPerChunk: 10, bestMs: 5 }), [50, 50, 1_000]);
  assert.deepEqual(delays({ msPerChunk: 300, bestMs: 100 }), [200, 600, 2_400]);
});

test("a duplicate goes to the fastest idle holder, and the oldest request comes first", () => {
  const idle = [
    holder("new"),
    holder("slow", { msPerChunk: 20 }),
    holder("fast", { msPerChunk: 10 }),
  ];
  const open = [10, 0, 5].map((since, index) => ({ index, holder: "a", since }));
  for (const holders of [idle, idle.toReversed()]) {
    assert.deepEqual(chooseDuplicateRequest(open, holders, 100), { holder: "fast", index: 1 });
  }
  assert.deepEqual(chooseDuplicateRequest(open, idle, 49), { at: 50 });
  assert.deepEqual(chooseDuplicateRequest(open, idle, 50), { holder: "fast", index: 1 });
});

test("of equally old requests, the first is duplicated, and never at a busy holder", () => {
  const all = [
    holder("busy", { msPerChunk: 1, inFlight: 2, window: 2 }),
    holder("fast", { msPerChunk: 10, lacks: new Set([7]) }),
    holder("slow", { msPerChunk: 40 }),
  ];
  const open = [7, 3].map((index) => ({ index, holder: "a", since: 0 }));
  for (const holders of [all, all.toReversed()]) {
    assert.deepEqual(chooseDuplicateRequest(open, holders, 100), { holder: "slow", index: 7 });
    assert.deepEqual(chooseDuplicateRequest(open.slice(0, 1), holders, 0), { at: 80 });
  }
});
