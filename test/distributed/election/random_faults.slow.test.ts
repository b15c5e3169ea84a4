import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { stepWith } from "../../../src/lab/election/mutants/mutants.ts";
import { budget } from "../../support/budget.ts";
import { runRandomFaults } from "./support/random_faults.ts";

/** `ELECTION_SEED=123` runs that seed alone. */
const only = process.env["ELECTION_SEED"];
const seeds = budget(300, 20_000);

test("invariants hold under random faults, and the peers agree on a tracker after the faults end", () => {
  const seen = new Map<string, number>();
  const from = only === undefined ? 1 : Number(only);
  for (let seed = from; seed < from + (only === undefined ? seeds : 1); seed++) {
    try {
      for (const [tag, count] of runRandomFaults(seed).seen) {
        seen.set(tag, (seen.get(tag) ?? 0) + count);
      }
    } catch (error) {
      throw new Error(`ELECTION_SEED=${seed}: ${(error as Error).message}`, { cause: error });
    }
  }
  if (only !== undefined) return;
  const wanted = [
    "win",
    "cede",
    "yield",
    "deny:lease",
    "stepdown:lease_lost",
    "forget:down",
    "resign",
  ];
  for (const tag of wanted) assert.ok(seen.has(tag), `${tag} happened in no run`);
});

test("the test suite's own invariant checker detects protocol mutants", () => {
  const found = {
    "vote-not-persisted": /I10: .* before it is on disk/,
    "cede-without-withdrawing": /I4: .* which is over/,
    "no-stickiness": /I6: .* serve at once/,
  };
  for (const [mutant, says] of Object.entries(found)) {
    assert.throws(() => {
      for (let seed = 1; seed <= 300; seed++) runRandomFaults(seed, undefined, stepWith(mutant));
    }, says);
  }
});
