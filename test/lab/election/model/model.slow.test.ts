import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { verify } from "../../../../src/lab/election/model/mod.ts";
import { budget } from "../../../support/budget.ts";

/** What three peers must be able to show, or the check proves nothing. */
const LIVELY = ["win", "cede", "grant", "stepdown", "lease_lost", "follow", "forget", "persisted"];

describe("the model checker", () => {
  for (
    const bounds of [
      { peers: 1, epochs: 3, restarts: 2 },
      { peers: 2, epochs: budget(2, 3), restarts: 1 },
      { peers: 3, epochs: 2, restarts: 1 },
      { peers: 3, epochs: 2, writes: 3 },
      { peers: 3, epochs: 2, wipes: 1 },
      { peers: 3, epochs: 2, diskFaults: 1 },
    ]
  ) {
    it(`finds no violation in the election: ${JSON.stringify(bounds)}`, () => {
      const { verdict, left, violation, seen } = verify(bounds);
      assert.deepEqual([verdict, left, violation], ["holds", 0, undefined]);
      if (bounds.peers < 3) return;
      for (const tag of LIVELY) assert.ok(seen.includes(tag), `${tag} in ${seen}`);
    });
  }

  it("shows in six steps how seed-literal elects two trackers in one epoch", () => {
    const { verdict, violation } = verify({ protocol: "seed-literal" });
    assert.equal(verdict, "violated");
    assert.equal(violation?.invariant, "I1");
    const { story } = violation!;
    assert.deepEqual(story.map(({ peer }) => peer), ["A", "B", "C", "B", "B", "A"]);
    const does = story.map((told) => told.does.join("; "));
    assert.match(does[3]!, /is TRACKER of epoch 1 with votes from B, C/);
    assert.match(does[4]!, /CEDES its own vote to A/);
    assert.match(does[5]!, /is TRACKER of epoch 1 with votes from A, B/);
  });

  it("finds two trackers if the quorum is below a majority", () => {
    const { violation } = verify({ peers: 3, epochs: 1, election: { quorum: 1, unsafe: true } });
    assert.match(String(violation?.invariant), /^I[13]$/);
  });

  it("reports an interrupted search as unfinished", () => {
    const { verdict, left } = verify({ peers: 3, epochs: 2 }, 2_000);
    assert.equal(verdict, "unfinished");
    assert.ok(left > 0);
  });

  for (
    const [options, says] of [
      [{ peers: 0 }, /peers is 0, expected an integer from 1 to 7/],
      [{ epochs: 1.5 }, /epochs is 1.5/],
      [{ protocol: "raft" as never }, /protocol is "raft", expected troupe or unsafe-voting/],
      [{ invariants: ["I6"] }, /invariants is "I6", expected one or more of I1/],
    ] as const
  ) {
    it(`rejects ${JSON.stringify(options)}`, () => {
      assert.throws(() => verify(options), { code: "invalid_option", message: says });
    });
  }
});
