import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  type FailedAttempt,
  queryDeadline,
  type QueryHistory,
} from "../../../../src/p2p/peer/tracker/query_deadline.ts";

function failed(startedAt: number, endedAt: number): FailedAttempt {
  return { startedAt, endedAt, isRejected: false, isReplaced: false };
}

function rejected(startedAt: number, endedAt: number): FailedAttempt {
  return { ...failed(startedAt, endedAt), isRejected: true };
}

function replaced(endedAt: number): FailedAttempt {
  return { ...failed(100, endedAt), isReplaced: true };
}

describe("queryDeadline() of a query that starts at 100 with a timeout of 5 s", () => {
  const cases: Record<string, readonly [Partial<QueryHistory>, number]> = {
    "is the end of the timeout": [{}, 5_100],
    "moves with the peer's lag": [{ laggedAt: 3_000 }, 8_000],
    "moves by at most 10 s for lag": [{ laggedAt: 14_000 }, 15_100],
    "ignores a tracker that was silent": [{ failures: [failed(100, 4_900)] }, 5_100],
    "ignores a rejection within a second": [{ failures: [rejected(2_000, 3_000)] }, 5_100],
    "restarts after a tracker held the query": [{ failures: [rejected(2_000, 3_001)] }, 8_001],
    "restarts only once": [{ failures: [rejected(100, 2_000), rejected(2_000, 6_000)] }, 7_000],
    "ignores an early successor": [{ failures: [replaced(1_000)] }, 5_100],
    "leaves a second for a late successor": [{ failures: [replaced(20_000)] }, 21_000],
    "leaves that second for three successors": [
      { failures: [failed(100, 200), ...[5_000, 5_500, 6_000, 6_500].map(replaced)] },
      7_000,
    ],
    "is the latest of its extensions, and not their sum": [
      { laggedAt: 3_000, failures: [rejected(100, 4_000), replaced(7_500)] },
      9_000,
    ],
  };
  for (const [title, [changes, expected]] of Object.entries(cases)) {
    it(title, () => {
      const history = { startedAt: 100, laggedAt: -Infinity, failures: [], ...changes };
      assert.equal(queryDeadline(history, 5_000), expected);
    });
  }
});
