import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { NEVER, step, type StepFunction } from "../../../../src/distributed/election/mod.ts";
import { verify } from "../../../../src/lab/election/model/mod.ts";
import { stepWith } from "../../../../src/lab/election/mutants/mod.ts";
import { budget } from "../../../support/budget.ts";

/** A peer that starts again forgets that it answered a heartbeat. */
const forgetful: StepFunction = (state, event, now, rnd) => {
  const next = step(state, event, now, rnd);
  return event.kind === "boot" ? { ...next, state: { ...next.state, lastHeard: NEVER } } : next;
};

describe("the model checker with leases and voter changes", () => {
  for (
    const bounds of [
      { peers: 3, epochs: budget(2, 3), restarts: 1, leases: true },
      { peers: 3, epochs: 2, wipes: 1, leases: true },
      { peers: 3, epochs: budget(1, 2), wipes: 1, changes: 1 },
      { peers: 3, epochs: budget(2, 3), repairs: 1 },
      { peers: 2, epochs: 3, repairs: 2, restarts: 1 },
      { peers: 2, newcomers: 1, restarts: 1, changes: 1 },
    ]
  ) {
    it(`finds no violation in the election: ${JSON.stringify(bounds)}`, () => {
      const { verdict, left, violation, seen } = verify(bounds);
      assert.deepEqual([verdict, left, violation], ["holds", 0, undefined]);
      for (const tag of ["win", "lease_gained", "resign", "cede", "backlog"]) {
        assert.ok(seen.includes(tag), tag);
      }
    });
  }

  it("shows how a repeated heartbeat that extends the lease lets two trackers serve", () => {
    const { violation } = verify({ leases: true, step: stepWith("repeat-extends-lease") });
    assert.equal(violation?.invariant, "I6");
    assert.ok(violation!.story.some(({ does }) => /repeats its heartbeat/.test(does.join())));
  });

  it("finds a follower that ends its promise on a repeated heartbeat", () => {
    const careless: StepFunction = (state, event, now, rnd) => {
      const next = step(state, event, now, rnd);
      const isRepeated = event.kind === "message" && "needsNoReply" in event.message;
      return isRepeated ? { ...next, state: { ...next.state, lastHeard: NEVER } } : next;
    };
    assert.equal(verify({ leases: true, step: careless }).violation?.invariant, "I6");
  });

  it("shows how a forgotten promise lets two trackers serve at the same time", () => {
    const bounds = { peers: 3, epochs: 2, restarts: 1, leases: true };
    const { violation } = verify({ ...bounds, step: forgetful });
    assert.equal(violation?.invariant, "I6");
    assert.equal(violation?.message, "A and B serve as tracker at the same time");
    const { story } = violation!;
    const told = story.map(({ peer, does }) => `${peer} ${does}`);
    assert.ok(told.some((line) => line.startsWith("C crashes and restarts")), told.join("\n"));
    assert.match(story.at(-1)!.believes, /serving/);
  });

  for (
    const [options, says] of [
      [{ changes: 1, diskFaults: 1 }, /diskFaults is 1, expected 0 when leases are checked/],
      [{ changes: 1, leases: false }, /leases is false, expected true when the voter set changes/],
      [{ peers: 6, newcomers: 2 }, /newcomers is 2, expected an integer from 0 to 1/],
      [{ leases: true, protocol: "seed-literal" }, /expected troupe when leases are checked/],
    ] as const
  ) {
    it(`rejects ${JSON.stringify(options)}`, () => {
      assert.throws(() => verify(options), { code: "invalid_option", message: says });
    });
  }
});

describe("the model checker, on real machines", () => {
  for (
    const [mutant, invariant, line, bounds] of [
      ["lease-outlasts-sleep", "I6", /^A sleeps with its clock stopped/, { sleeps: 1 }],
      ["repair-keeps-generation", "I1", /^C is forced to use the voter set C/, {
        repairs: 1,
        invariants: ["I1"],
      }],
      ["founder-begins-again", "I1", /^A loses its disk/, {
        peers: 1,
        newcomers: 2,
        changes: 2,
        wipes: 1,
        invariants: ["I1"],
      }],
    ] as const
  ) {
    it(`finds no violation within ${JSON.stringify(bounds)}, except with ${mutant}`, () => {
      assert.equal(verify(bounds).verdict, "holds");
      const { violation } = verify({ ...bounds, step: stepWith(mutant) });
      assert.equal(violation?.invariant, invariant);
      const told = violation!.story.map(({ peer, does }) => `${peer} ${does}`);
      assert.ok(told.some((step) => line.test(step)), told.join("\n"));
    });
  }
});
