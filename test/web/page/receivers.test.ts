import assert from "node:assert/strict";
import { test } from "node:test";
import { RunHistory } from "../../../src/web/page/history/history.ts";
import { rankReceivers } from "../../../src/web/page/live/receivers.ts";

const PEERS = ["a", "b", "c"];

/** Ranks the peers of a cluster whose tracker is `a`, after the given events. */
function rankAfter(...events: object[]): string[] {
  const lines = [
    ...PEERS.map((peer) => ({ kind: "peer.up", peer })),
    { kind: "peer.role", peer: "a", role: "tracker", epoch: 1 },
    ...events,
  ];
  const history = new RunHistory(PEERS);
  history.add(lines.map((line, seq) => ({ ...line, seq, t: seq })), lines.length);
  return rankReceivers(history, PEERS);
}

test("rankReceivers() prefers a peer with a slow line, and then a follower", () => {
  assert.deepEqual(rankAfter(), ["b", "c", "a"]);
  assert.deepEqual(rankAfter({ kind: "fault.bandwidth", data: { peers: ["a"] } }), ["a", "b", "c"]);
});

test("rankReceivers() omits a crashed peer, and puts a paused or isolated peer last", () => {
  assert.deepEqual(rankAfter({ kind: "peer.down", peer: "b" }), ["c", "a"]);
  assert.deepEqual(rankAfter({ kind: "fault.pause", data: { peers: ["b"] } }), ["c", "a", "b"]);
  const data = { peers: PEERS, groups: [["b"], ["a", "c"]] };
  assert.deepEqual(rankAfter({ kind: "fault.partition", data }), ["c", "a", "b"]);
});
