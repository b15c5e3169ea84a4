import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Campaign, generateSwarm, runChaos } from "../../../support/random_elections/mod.ts";
import { mutantOf, MUTANTS, stepWith } from "../../../../src/lab/election/mutants/mod.ts";
import { verify } from "../../../../src/lab/election/model/mod.ts";
import { uniform } from "../../../../src/simulation/network/latency.ts";

/**
 * More than any of them takes: a restarted peer that breaks its promise is found after some 14,000.
 */
const MOST_SEEDS = 30_000;

/** Where the search for the rarest begins, since each of them takes hundreds or thousands of seeds. */
const FROM: Readonly<Record<string, number>> = {
  "no-boot-stickiness": 13_700,
  "no-check-quorum": 6_600,
  "lease-of-the-lost": 500,
  "lease-outlasts-sleep": 2_400,
  "repeat-extends-lease": 2_200,
};

describe("each mutant that scenarios can enable", () => {
  for (const { name, model } of MUTANTS) {
    const step = stepWith(name);
    if (name === "no-patience") {
      // No seed draws disks that stay so slow.
      it(`is detected by random elections with slow disks: ${name}`, () => {
        const swarms = [1, 2, 3].map((seed) => ({
          ...generateSwarm(seed),
          disk: uniform(400, 500),
        }));
        const stuck = (rules?: typeof step) =>
          swarms.filter((swarm) =>
            runChaos(swarm.seed, { step: rules, swarm }).recoveredIn === undefined
          ).length;
        assert.ok(stuck(step) > 0);
        assert.equal(stuck(), 0);
      });
      continue;
    }
    // Random elections force no voter set, so only the model checker finds this mutant.
    const skip = name === "repair-keeps-generation";
    it(`is detected by random elections: ${name}`, { skip }, (t) => {
      const campaign = new Campaign(step);
      for (let seed = FROM[name] ?? 1; seed <= MOST_SEEDS; seed++) {
        const failure = campaign.run(seed);
        if (failure === undefined) continue;
        return t.diagnostic(`seed ${seed}: ${failure.invariant}: ${failure.message}`);
      }
      assert.fail(`not found by ${MOST_SEEDS} seeds`);
    });
    if (model === undefined) continue;
    it(`is also detected by the model checker: ${name}`, () => {
      assert.equal(verify({ ...model, step }).verdict, "violated");
    });
  }

  it("is listed in the error for an unknown mutant name", () => {
    assert.throws(() => mutantOf("cede"), /mutant is "cede", expected one of cede-from-any-role/);
  });
});
