import assert from "node:assert/strict";
import { test } from "node:test";
import { fuzz, fuzzSchedule } from "../../../src/lab/fuzz/mod.ts";
import { runSchedule } from "../../../src/lab/run/mod.ts";
import { budget } from "../../support/budget.ts";

const RUNS = budget(6, 500);
const DRILL_BY_MUTANT = {
  "no-check-quorum": "deaf tracker",
  "no-boot-stickiness": "forgetful bridge",
  "repeat-extends-lease": "busy tracker",
};

test("fuzz() finds no failure in peers without a mutant", async () => {
  const { failed, runs } = await fuzz({ seed: 3, runs: RUNS, ms: 600_000 });
  assert.deepEqual(failed.map(({ seed, checks }) => ({ seed, checks })), []);
  assert.equal(runs, RUNS);
});

test("fuzz() finds a mutant's bug", async () => {
  const plan = { mutant: "name-of-a-loser", peers: 3 };
  const { failed } = await fuzz({ seed: 1, runs: 40, ms: 600_000, failures: 1, plan });
  // A run that was under way with the first may fail as well.
  assert.ok(failed.length >= 1);
});

for (const [mutant, drill] of Object.entries(DRILL_BY_MUTANT)) {
  test(`a drill finds the mutant ${mutant}, which random faults rarely expose`, async () => {
    const fails = async (seed: number, plan = {}) =>
      (await runSchedule(fuzzSchedule(seed, plan), { seed, mode: "sim" })).verdict === "fail";
    const seeds = Array.from({ length: 300 }, (_, seed) => seed)
      .filter((seed) => fuzzSchedule(seed).teaches?.endsWith(drill));
    for (const seed of seeds) {
      if (await fails(seed, { mutant })) return assert.equal(await fails(seed), false);
    }
    assert.fail(`none of ${seeds.length} drills found the mutant`);
  });
}
