import assert from "node:assert/strict";
import { test } from "node:test";
import type { TraceLine } from "../../../../src/lab.ts";
import {
  findMissingTracker,
  measureUnion,
} from "../../../../src/lab/cluster/notes/tracker_notes.ts";
import { findMissingQuorum } from "../../../../src/lab/cluster/cluster_outages.ts";
import { costly } from "../../../support/costly.ts";
import { play } from "../../core/faults/support.ts";
import { timedResult } from "../../summary/results.ts";

for (
  const [fault, cluster, isBlamed] of [
    ["do: crash, who: 2", "supervisor: { strategy: one_for_all, backoff: 1.5s }", false],
    ["do: crash, who: 1..2, stay: true", "tracker: 1", false],
    ["do: wipe, who: 1..2", "tracker: 1", false],
    ["do: link, delay: 200ms, loss: 1%", "tracker: 1", true],
  ] as const
) {
  costly.test(`a note ${isBlamed ? "blames" : "spares"} the timeouts after { ${fault} }`, async () => {
    const { result } = await play(
      [`at: 0s, ${fault}`],
      `cluster: { peers: 3, ${cluster} }\nquiet: 1s`,
    );
    assert.ok(result.stats.unavailable > 1_400);
    assert.equal(result.notes?.some(({ topic }) => topic === "no-tracker") ?? false, isBlamed);
  });
}

test("only a fault that can prevent an election explains a missing tracker", () => {
  const isBlamed = (verb: string, details: object, spurious = 0): boolean => {
    const base = timedResult(1, []);
    const fired = [{ id: "f", planned: "f", at: 0, undoneAt: 900, verb, peers: [], with: details }];
    const stats = { ...base.stats, unavailable: 900, spurious };
    return [...findMissingTracker({ ...base, ms: 1_000, fired, stats } as never, [])].length > 0;
  };
  assert.deepEqual(
    [isBlamed("pause", {}), isBlamed("link", { loss: 0.25 }), isBlamed("link", { blocked: true })],
    [false, false, false],
  );
  assert.deepEqual(
    [isBlamed("bandwidth", {}), isBlamed("link", { loss: 0.01 }), isBlamed("pause", {}, 2)],
    [true, true, true],
  );
});

test("measureUnion() counts overlaps once, and only from time 0 to the end", () => {
  const measure = (...periods: number[][]) =>
    measureUnion(periods.map(([at, until]) => ({ at, until })), 100);
  assert.equal(measure(), 0);
  assert.equal(measure([40, 60], [10, 50], [20, 30]), 50);
  assert.equal(measure([-20, 10], [90, 150], [200, 300]), 20);
  assert.equal(measure([70]), 30);
});

test("findMissingQuorum() follows exits, lost votes and changes of the voters", () => {
  const line = (t: number, kind: string, n: number, more = {}): TraceLine => (
    { v: 1, seq: 0, t, kind, peer: `peer-${n}`, ...more }
  );
  const lines = [
    line(1, "peer.down", 4),
    line(2, "peer.down", 1),
    line(3, "peer.down", 2),
    line(4, "peer.up", 2),
    line(5, "peer.role", 2, { role: "learner" }),
    line(6, "peer.role", 1, { role: "follower" }),
    line(7, "election.config", 1, { data: { voters: ["peer-1", "peer-4"] } }),
    line(8, "election.config", 1, { data: { voters: ["peer-1", "peer-3"] } }),
    line(9, "peer.down", 3),
  ];
  assert.deepEqual(findMissingQuorum(lines, { peers: 4, voters: 3 }), [
    { at: 3, until: 6 },
    { at: 7, until: 8 },
    { at: 9 },
  ]);
});
