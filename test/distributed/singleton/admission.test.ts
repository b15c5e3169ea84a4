import assert from "node:assert/strict";
import { test } from "node:test";
import {
  AdmissionCheck,
  type AdmissionOptions,
} from "../../../src/lab/election/model/admission.ts";
import { nextAdmissionStep } from "../../../src/distributed/singleton/admission.ts";
import { budget } from "../../support/budget.ts";

function check(options: AdmissionOptions) {
  const search = new AdmissionCheck(options);
  search.advance(Infinity);
  return search.report;
}

for (const [peers, wipes] of [[1, 0], [2, 1], [3, 0], [3, budget(1, 2)], [4, 0]] as const) {
  test(`admission holds for ${peers} voters and ${wipes} lost records`, () => {
    const { verdict, violation, seen } = check({ peers, wipes });
    assert.equal(verdict, "holds", JSON.stringify(violation));
    assert.ok(seen.includes("start_as_voter"));
    if (wipes === 0) return;
    for (const kind of ["start_as_learner", "remove", "add"]) assert.ok(seen.includes(kind), kind);
  });
}

const MUTANTS: readonly (readonly [string, string, Partial<AdmissionOptions>])[] = [
  ["starts without waiting for the others to accept", "A1", {
    nextStep: (machines, own, others) =>
      own.voters.length === machines.length
        ? { kind: "start" }
        : nextAdmissionStep(machines, own, others),
  }],
  ["treats a missing record as a first start", "A1", { idOf: (machine) => `${machine}#1` }],
  ["votes under its old ID after a loss", "A2", { peers: 1, idOf: (machine) => `${machine}#1` }],
  ["adds a new ID beside the old one", "A3", {
    nextReplacement: (voters, id) => voters.includes(id) ? undefined : { add: id },
  }],
  ["never accepts a list", "A4", {
    nextStep(...args) {
      const step = nextAdmissionStep(...args);
      return step.kind === "accept" ? { kind: "wait" } : step;
    },
  }],
];

for (const [what, invariant, mutant] of MUTANTS) {
  test(`the model checker finds a voter that ${what}`, () => {
    assert.equal(check({ peers: 3, wipes: 1, ...mutant }).violation?.invariant, invariant);
  });
}

test("the model checker shows that losing every record can form a second voter set", () => {
  assert.equal(check({ peers: 2, wipes: 2 }).violation?.invariant, "A1");
});
