import assert from "node:assert/strict";
import { test } from "node:test";
import type { TraceLine } from "../../../src/lab.ts";
import { clusterOutages } from "../../../src/lab/cluster/cluster_outages.ts";
import { findLeaseGaps } from "../../../src/lab/cluster/lease_gaps.ts";
import { costly } from "../../support/costly.ts";
import { play } from "../core/faults/support.ts";

const line = (t: number, kind: string, data = {}, epoch = 1, peer = "peer-1"): TraceLine => (
  { v: 1, seq: 0, t, kind, peer, epoch, data }
);
const gained = (t: number, epoch = 1) => line(t, "election.lease_gained", {}, epoch);
const lapsed = (t: number, ms: number) => line(t, "election.served", { lapsed: ms });
const fault = (t: number, verb: string, peer: string) =>
  line(t, "lab.fault", { verb, peers: [peer] });

/** A quorum follows peer-1 from 10 ms to 100 ms. */
const TERM = [
  { at: -Infinity, wins: [], next: { leader: "peer-1", epoch: 1, since: 5 }, until: 10 },
  { at: 100, wins: [] },
];

for (
  const [title, lines, expected] of [
    ["a lease from the start", [gained(10)], []],
    ["the wait for the first lease", [gained(15)], [[10, 15]]],
    ["a term without a lease", [], [[10, 100]]],
    ["a lease of another epoch", [gained(10, 2)], [[10, 100]]],
    ["a lapse that was reported late", [gained(10), lapsed(50, 20), gained(60)], [[30, 60]]],
    ["a lapse until the outage", [gained(10), lapsed(150, 70)], [[80, 100]]],
    ["a lapse during the outage", [gained(10), lapsed(150, 20)], []],
    ["a lapse before the lease", [gained(20), lapsed(50, 45), gained(60)], [[10, 20], [20, 60]]],
    ["a clock jump", [gained(10), fault(40, "clock", "peer-1"), lapsed(50, 900)], [[40, 100]]],
    ["another's clock", [gained(10), fault(40, "clock", "peer-2"), lapsed(50, 20)], [[30, 100]]],
    ["another fault", [gained(10), fault(40, "slow", "peer-1"), lapsed(50, 20)], [[30, 100]]],
  ] as const
) {
  test(`findLeaseGaps() handles ${title}`, () => {
    assert.deepEqual(findLeaseGaps(lines, TERM).map(({ at, until }) => [at, until]), expected);
  });
}

test("the wait for the lease of the first election is no gap, unless the lease never follows", () => {
  const term = [{ ...TERM[0], until: 0 }, TERM[1]];
  assert.deepEqual(findLeaseGaps([gained(2), lapsed(50, 0)], term), [{ at: 50, until: 100 }]);
  assert.deepEqual(findLeaseGaps([], term), [{ at: 0, until: 100 }]);
});

test("a tracker that a later epoch deposes before its first lease has not served", () => {
  const lines = [
    line(0, "peer.up"),
    line(1, "election.win"),
    { ...line(1, "peer.role", { tracker: "peer-1" }), role: "tracker" },
    line(9, "election.stepdown", { why: "higher_epoch" }),
    line(9, "peer.role", {}, 2),
  ];
  assert.equal(clusterOutages(lines, { peers: 1 }).length, 1);
  const withoutLeases = { peers: 1, protocol: "unsafe-voting" } as const;
  assert.equal(clusterOutages(lines, withoutLeases).length, 2);
});

costly.test("unavailable includes the time of a tracker that keeps its role without a lease", async () => {
  const { result, timesOf } = await play(
    ["at: 500ms, do: slow, who: 1, by: 20ms, for: 600ms"],
    "cluster: { peers: 3, tracker: 1 }\n" +
      "work: [{ at: every 20ms, from: 500ms, until: 800ms, do: search, who: 2..3 }]",
  );
  assert.deepEqual(timesOf("election.win"), []);
  assert.ok(timesOf("election.lease_gained").length > 0);
  const { unavailable, samples, failovers } = result.stats;
  assert.ok(unavailable > 100 && unavailable < 700, `${unavailable} ms`);
  assert.deepEqual([samples!["unavailable"].values, failovers], [[unavailable], []]);
});

test("a protocol without leases is available while a quorum follows its tracker", async () => {
  const { result } = await play([], "cluster: { peers: 2, protocol: unsafe-voting, unsafe: true }");
  assert.ok(result.stats.unavailable < 5, `${result.stats.unavailable} ms`);
});
