import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { PeerUnderTest } from "./hunt.ts";
import { hunt, run } from "./hunt.ts";
import { carelessPeer, discouragedPeer, forgetfulPeer } from "./peers.ts";
import { budget } from "../../../support/budget.ts";

const SEEDS = Array.from({ length: 30 }, (_, i) => i + 1);

const bugs: readonly [string, PeerUnderTest, RegExp][] = [
  [
    "a vote that is not persisted",
    forgetfulPeer as PeerUnderTest,
    /boots with|votes twice|win epoch/,
  ],
  ["a buffer that is used after its transfer", carelessPeer as PeerUnderTest, /incomplete/],
  ["a timer that is not set again", discouragedPeer as PeerUnderTest, /did not agree on a tracker/],
];

describe("a seed search on a mutated peer", () => {
  for (const [what, peer, expected] of bugs) {
    it(`finds the bug and replays it with an identical trace: ${what}`, async () => {
      const found = await hunt(peer, SEEDS);
      assert.ok(found?.violation !== undefined, `none of ${SEEDS.length} seeds found it`);
      assert.match(found.violation, expected);
      const again = await run(peer, found.seed);
      assert.equal(again.violation, found.violation);
      assert.ok(again.trace === found.trace, "the traces differ");
    });
  }

  it("finds no bug in the unmodified peer", async () => {
    assert.equal((await hunt(undefined, SEEDS.slice(0, budget(3, 12))))?.violation, undefined);
  });
});
