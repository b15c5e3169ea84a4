import assert from "node:assert/strict";
import { test } from "node:test";
import { SystemEventFeed } from "../../../../src/lab/election/invariants/system_events.ts";

/** Returns how long before the time 1,000 a lease ended that had lapsed for 100 ms by its clock. */
function measureLapse(rates) {
  const feed = new SystemEventFeed({ observe() {} });
  for (const [id, rate] of rates.entries()) {
    feed.observe({ kind: "fault.clock", at: 0, data: { id, peers: ["peer-1"], rate } });
  }
  const data = { peer: "peer-1", lapsed: 100 };
  return 1_000 - feed.observe({ kind: "election.stepdown", at: 1_000, data }).until;
}

test("the end of a lease is corrected for the rates of all of a peer's clock faults", () => {
  const ratios = [[0.5], [2], [0.5, 0.5]].map((rates) => measureLapse(rates) / measureLapse([]));
  assert.deepEqual(ratios.map((ratio) => ratio.toFixed(3)), ["2.000", "0.500", "4.000"]);
});
