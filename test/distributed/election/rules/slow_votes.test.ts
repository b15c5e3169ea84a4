// Tests how a peer extends its election rounds when votes are slow.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  bootedPeer,
  type ByHand,
  denied,
  makeCandidate,
  receive,
  sentKinds,
  timeOut,
  writeFails,
  written,
} from "../support/by_hand.ts";

const ABC = ["a", "b", "c"];
const ROUND_MS = 150;

/** Returns a peer whose vote for `candidate` took `ms` to reach its disk. */
function voter(candidate: string, ms: number): ByHand {
  const peer = bootedPeer("a", ABC);
  if (candidate === "a") makeCandidate(peer, ["b"]);
  else receive(peer, candidate, { kind: "VOTE", epoch: 1 });
  peer.now += ms;
  written(peer);
  return peer;
}

/** Returns the time from the peer's vote until its next pre-vote. */
function timeToPreVote(peer: ByHand): number {
  const { votedAt } = peer.state;
  for (let i = 0; i < 1_000 && peer.state.role !== "precandidate"; i++) timeOut(peer);
  return peer.now - votedAt;
}

test("a peer waits twice as long as its own slow vote took, for at most 20 seconds", () => {
  assert.equal(timeToPreVote(voter("a", 10)), ROUND_MS);
  assert.equal(timeToPreVote(voter("a", 300)), 600);
  assert.equal(timeToPreVote(voter("b", 300)), 600);
  assert.equal(timeToPreVote(voter("a", 15_000)), 20_100);
});

test("only a waiting candidate repeats its vote request", () => {
  for (const [candidate, requests] of [["a", ["VOTE b", "VOTE c"]], ["b", []]] as const) {
    const peer = voter(candidate, 300);
    timeOut(peer);
    assert.deepEqual(sentKinds(peer), requests);
  }
});

test("a peer stops waiting for slow votes when it hears of a tracker or a higher epoch", () => {
  const follower = voter("b", 1_000);
  receive(follower, "b", { kind: "HB", epoch: 1 });
  assert.equal(timeToPreVote(follower), 1_225);
  const outdated = voter("b", 1_000);
  receive(outdated, "c", { kind: "VOTE_R", epoch: 1, myEpoch: 2 });
  assert.equal(timeToPreVote(outdated), 1_000);
  const winner = voter("a", 1_000);
  receive(winner, "b", { kind: "VOTE_R", epoch: 1 });
  while (winner.state.role === "tracker") timeOut(winner);
  makeCandidate(winner, ["b"]);
  written(winner);
  assert.equal(timeToPreVote(winner), ROUND_MS);
});

test("a slow write does not delay a peer that already follows a tracker", () => {
  const peer = bootedPeer("a", ABC);
  receive(peer, "b", { kind: "VOTE", epoch: 1 });
  peer.now += 1_000;
  receive(peer, "b", { kind: "HB", epoch: 1 });
  written(peer);
  assert.equal(timeToPreVote(peer), 1_225);
});

test("a peer grants no pre-vote while its slow vote is being written", () => {
  for (const end of [written, writeFails]) {
    const peer = bootedPeer("a", ABC);
    const denialAfter = (ms: number) => {
      peer.now += ms;
      receive(peer, "c", { kind: "PREVOTE", epoch: 2 });
      return denied(peer);
    };
    receive(peer, "b", { kind: "VOTE", epoch: 1 });
    assert.deepEqual([denialAfter(37.5), denialAfter(1)], [undefined, "writing"]);
    end(peer);
    assert.equal(denialAfter(0), undefined);
  }
});

test("a late vote starts the next round at once, and that round waits long enough", () => {
  const peer = voter("a", 0);
  timeOut(peer);
  peer.now += 150;
  receive(peer, "b", { kind: "VOTE_R", epoch: 1 });
  assert.equal(peer.state.deadline, peer.now);
  timeOut(peer);
  makeCandidate(peer, ["b"]);
  written(peer);
  assert.ok(timeToPreVote(peer) >= 600);
});

test("a late vote starts no round if it was fast, or if the peer supports a rival", () => {
  for (
    const [ms, from, message] of [
      [0, "b", { kind: "CONFIG", epoch: 1, configVersion: 2, voters: ABC }],
      [100, "c", { kind: "HB", epoch: 1 }],
      [100, "b", { kind: "VOTE", epoch: 1, uri: "peer://0" }],
    ] as const
  ) {
    const peer = voter("a", 0);
    receive(peer, from, message);
    peer.now += ms;
    receive(peer, "c", { kind: "VOTE_R", epoch: 1 });
    assert.ok(peer.state.deadline > peer.now, message.kind);
  }
});
