import assert from "node:assert/strict";
import { test } from "node:test";
import type { TraceLine } from "../../../src/lab/core/results/run_result.ts";
import { failoversOf } from "../../../src/lab/cluster/failovers.ts";

type Step = readonly [kind: string, peer: number, epoch: number, tracker?: number];

const elect = (winner: number, epoch: number, followers: number[]): Step[] => [
  ["election.candidate", winner, epoch],
  ["election.win", winner, epoch],
  ...[winner, ...followers].map((peer): Step => ["peer.role", peer, epoch, winner]),
  ["election.lease_gained", winner, epoch],
  ["tracker.registered", winner, epoch],
];

/** Crashes the first tracker. After `candidacies`, peer 2 wins epoch 4. */
function isSplit(...candidacies: (readonly [peer: number, epoch: number])[]): boolean {
  const steps: Step[] = [
    ...elect(1, 1, [2, 3]),
    ["peer.down", 1, 1],
    ...candidacies.map(([peer, epoch]): Step => ["election.candidate", peer, epoch]),
    ...elect(2, 4, [3]),
  ];
  const lines = steps.map(([kind, peer, epoch, tracker], seq): TraceLine => ({
    v: 1,
    seq,
    t: 10 * seq,
    kind,
    peer: `peer-${peer}`,
    epoch,
    data: tracker === undefined ? {} : { tracker: `peer-${tracker}` },
  }));
  const { failovers } = failoversOf(lines, { peers: 3 });
  assert.equal(failovers.length, 1);
  return failovers[0]!.split;
}

test("a vote is split only if several candidates competed in an epoch without a winner", () => {
  assert.equal(isSplit([2, 2], [3, 2]), true);
  assert.equal(isSplit([2, 2], [3, 3]), false);
  assert.equal(isSplit([3, 4]), false);
});
