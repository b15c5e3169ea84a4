import assert from "node:assert/strict";
import { test } from "node:test";
import { FuzzCoverage } from "../../../src/cli/lab/fuzz_coverage.ts";
import { culpritOf, fuzzSchedule, runSchedule } from "../../../src/lab.ts";
import { reproducesFailure } from "../../../src/lab/shrink/mod.ts";
import { costly } from "../../support/costly.ts";
import { parse } from "./support.ts";

const parseRule = (rule: string, rest = "") =>
  parse(`params: { rule: ${rule} }\nuntil: 100ms\n${rest}`, "./mirrors.ts");

async function fuzzRule(rule: string, seeds: number) {
  const plan = { scenario: await parseRule(rule), faults: ["crash"] as const };
  const coverage = new FuzzCoverage(plan.faults);
  let failures = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const result = await runSchedule(fuzzSchedule(seed, plan), { seed, mode: "sim" });
    coverage.add(result);
    if (result.verdict === "fail") failures++;
  }
  return { coverage, failures };
}

costly.test("mayCrash keeps random crashes within what a protocol survives, and counts the rest", async () => {
  assert.ok((await fuzzRule("none", 20)).failures > 0);
  const { coverage, failures } = await fuzzRule("survivable", 20);
  assert.equal(failures, 0);
  assert.ok(coverage.preventedCrashes > 0);
  assert.ok(coverage.isSufficient);
});

test("a search in which mayCrash prevents every crash is inconclusive", async () => {
  const { coverage } = await fuzzRule("never", 3);
  assert.ok(!coverage.isSufficient);
  assert.deepEqual(coverage.warnings(), [
    "No crash fault was injected: options.mayCrash prevented them all",
  ]);
});

test("an error in mayCrash stops the search", async () => {
  await assert.rejects(fuzzRule("throws", 3), /options\.mayCrash\("[ab]"\) failed: Cannot read/);
});

test("mayCrash limits recorded random crashes, which shrinking moves, but not scripted ones", async () => {
  const schedule = await parseRule(
    "survivable",
    "faults: [{ at: 10ms, do: crash, who: a, for: 5ms }, { at: 10ms, do: crash, who: b }]",
  );
  const scripted = await runSchedule(schedule, { seed: 1, mode: "sim" });
  assert.equal(scripted.verdict, "fail");
  const drawn = await runSchedule({ ...schedule, faultsWereDrawn: true }, { seed: 1, mode: "sim" });
  assert.deepEqual(drawn.fired.map(({ failed }) => failed), [
    undefined,
    "options.mayCrash prevented it",
  ]);
  assert.equal(drawn.verdict, "inconclusive");
  assert.ok(!reproducesFailure({ ...scripted, fired: drawn.fired }, culpritOf(scripted)!));
});
