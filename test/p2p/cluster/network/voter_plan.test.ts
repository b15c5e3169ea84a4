import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "../../../support/fast_check.ts";
import { type Candidate, nextVoterChange } from "../../../../src/p2p/cluster/network/voter_plan.ts";

/**
 * Parses peers such as `a1*!`. The letter is the machine, and earlier letters started earlier.
 * `*` votes, `!` leads, `+` and `-` are pins, `?` is silent for 5 s, `x` is silent for 30 s, `g` is
 * gone, `l` is unwilling, `n` is newly connected and `r` is relayed.
 */
function peersOf(text: string): Candidate[] {
  return text.split(" ").map((word) => {
    const has = (mark: string): boolean => word.slice(2).includes(mark);
    return {
      id: word.slice(0, 2),
      machine: {
        name: word[0]!,
        connectedMs: has("n") ? 1_000 : 60_000,
        startedAt: word.charCodeAt(0),
        directLinks: has("r") ? 1 : 9,
      },
      votes: has("*"),
      leads: has("!"),
      mayVote: !has("l"),
      pin: has("+") ? true : has("-") ? false : undefined,
      silentMs: has("x") ? 30_000 : has("?") ? 5_000 : undefined,
      gone: has("g"),
    };
  });
}

/** Applies changes until there is none, and returns them as `+b1 -a2`. */
function changesFor(initial: readonly Candidate[]): string {
  let peers = initial;
  const changes: string[] = [];
  for (let change; (change = nextVoterChange(peers)) !== undefined;) {
    const [id, votes] = "add" in change ? [change.add, true] : [change.remove, false];
    assert.ok(changes.push(`${votes ? "+" : "-"}${id}`) < 50, `no end: ${changes}`);
    // A removed voter that is silent or gone does not follow the tracker, so it is no candidate.
    peers = peers.map((peer) => peer.id === id ? { ...peer, votes } : peer)
      .filter((peer) => peer.votes || (!peer.gone && peer.silentMs === undefined));
  }
  return changes.join(" ");
}

for (
  const [rule, peers, changes] of [
    ["leaves the votes on one of two machines", "a1*! a2* b1 b2", ""],
    [
      "lets a sole voting machine vote with up to five peers",
      "a1*! a2 a3 a4 a5 a6",
      "+a2 +a3 +a4 +a5",
    ],
    ["spreads the votes over three machines", "a1* a2*! a3* b1n b2n c1n", "+b1 +c1 -a1 -a3"],
    ["keeps three voters among four machines", "a1 b1*! c1* d1*", ""],
    ["waits before it grows to five voters", "a1*! b1* c1* d1 e1n", ""],
    ["grows to five voters and no further", "a1*! b1* c1* d1 e1 f1", "+d1 +e1"],
    ["prefers machines without a relay", "a1*! b1r c1 d1", "+c1 +d1"],
    ["never chooses an unwilling peer", "a1*! b1 c1l", ""],
    ["keeps a voter that is silent for a short time", "a1*! b1* c1*? d1", ""],
    ["replaces a voter that is silent for long", "a1*! b1* c1*x d1n", "-c1 +d1"],
    ["shrinks to the oldest machine, and removes the tracker last", "a1* b1*! c1*g", "-c1 -b1"],
    ["does not shrink to a silent machine", "a1*? b1*! c1*g", "-c1 -a1"],
    ["adds a pinned voter without displacing another", "a1+ b1*!", "+a1"],
    ["replaces a peer that is pinned as a learner", "a1*! b1* c1*- c2", "+c2 -c1"],
    ["removes a pinned voter that is gone", "a1*! a2* b1*+g", "-b1"],
    ["keeps the voters if no other peer is willing", "a1*!l b1l", ""],
  ] as const
) {
  test(`nextVoterChange() ${rule}`, () => assert.equal(changesFor(peersOf(peers)), changes));
}

test("nextVoterChange() reaches a stable voter set from any state", async () => {
  const marks = fc.constantFrom("", "*", "*?", "*x", "*g", "+", "*+", "-", "*-", "l", "*l");
  await fc.assert(fc.property(fc.array(marks, { maxLength: 12 }), (all) => {
    const others = all.map((mark, i) => `${"abcdef"[i % 6]}${2 + Math.floor(i / 6)}${mark}`);
    changesFor(peersOf(["c1*!", ...others].join(" ")));
  }));
});
