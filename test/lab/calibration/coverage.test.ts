// Checks that the calibration leaves out no fault, and that it can fail.

import assert from "node:assert/strict";
import { test } from "node:test";
import { FAULT_VERBS, wordOf } from "../../../src/p2p/cluster/faults/fault_table.ts";
import { costly } from "../../support/costly.ts";
import { compare } from "./compare.ts";
import { Dice, drawEffect, drawFaults, kindOf, type Subject } from "./draw.ts";
import { TRIALS } from "./election.ts";
import { listDifferences } from "./expectations.ts";
import { observe } from "./observe.ts";
import { compareEveryFault } from "./rounds.ts";
import { calibratesBandwidth, QUICK_SEEDS, SLOW_SEEDS, subjectOf, THREAD_SEEDS } from "./seeds.ts";

const CI_SEEDS = [...QUICK_SEEDS, ...SLOW_SEEDS];
const MANY_SEEDS = Array.from({ length: 300 }, (_, index) => index + 1);

/** A seed passes only if it has compared a fault of each kind that it draws. */
function listKinds(seeds: readonly number[], subject?: Subject): string[] {
  return seeds.flatMap((seed) => {
    const dice = new Dice(seed);
    return drawFaults(dice, () => drawEffect(dice, subject ?? subjectOf(seed))).map(kindOf);
  });
}

const toVerbs = (kinds: string[]): Set<string> => new Set(kinds.map((kind) => kind.split(" ")[0]));

test("the seeds of CI have every kind of fault that the calibration can draw", () => {
  assert.deepEqual(new Set(listKinds(CI_SEEDS)), new Set(listKinds(MANY_SEEDS)));
});

test("the seeds of CI have every verb of each subject", () => {
  for (const subject of ["cluster", "system", "threads"] as const) {
    const seeds = subject === "threads"
      ? THREAD_SEEDS
      : CI_SEEDS.filter((seed) => subjectOf(seed) === subject);
    assert.deepEqual(toVerbs(listKinds(seeds, subject)), toVerbs(listKinds(MANY_SEEDS, subject)));
  }
});

test("CI calibrates every verb of the fault table", () => {
  const cast = { who: "peer-1", other: "peer-2", tracker: "peer-3" };
  const trials = Object.values(TRIALS).flatMap((trial) => trial(cast).faults.map(kindOf));
  const verbs = toVerbs([...listKinds(CI_SEEDS), ...trials]);
  if (trials.includes("disk torn")) verbs.add("tear");
  if (CI_SEEDS.some(calibratesBandwidth)) verbs.add("bandwidth");
  assert.deepEqual(FAULT_VERBS.map(wordOf).filter((verb) => !verbs.has(verb)), []);
});

test("the calibration fails if no comparison depends on a drawn fault", async () => {
  const compareBlindly = () => [{ what: "ticks", seen: 1, least: 1, most: 1 }];
  await assert.rejects(
    compareEveryFault(new Dice(1), () => ({ do: "pause" }), () => Promise.resolve(compareBlindly)),
    /no comparison depends on these faults:\n.*"pause"/,
  );
});

costly.test("the calibration notices a delay that is wrong by 1% in virtual time", async () => {
  const scaleFaults = (factor: number) => [
    { at: 810, do: "slow", who: ["peer-1"], by: 0.125 * factor },
    { at: 820, do: "disk", who: ["peer-2"], fault: "slow", by: 2 * factor },
    { at: 830, do: "link", who: ["peer-3"], delay: 10 * factor },
  ];
  const readings = await observe("system", scaleFaults(1), 1);
  for (const factor of [0.99, 1.01]) {
    const differences = listDifferences(compare("system", scaleFaults(factor), readings));
    assert.match(differences.join(), /slowdown of peer-1.*disk delay of peer-2.*ping from peer-3/);
  }
  assert.deepEqual(listDifferences(compare("system", scaleFaults(1), readings)), []);
});
