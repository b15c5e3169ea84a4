import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario } from "../../../src/lab.ts";
import { FAULT_OFFERS, HEAL } from "../../../src/web/page/fault_offers.ts";
import { withFault, withSeed } from "../../../src/web/page/scenario_text.ts";
import { costly } from "../../support/costly.ts";

test("withFault() appends a fault and preserves the scenario's comments and formatting", async () => {
  const text = `# My own.
scenario: mine # a name
faults:
  - { at: 1s, do: pause, who: tracker, for: 100ms }
until: 3s
`;
  const crash = { verb: "crash", who: "tracker" } as const;
  const next = withFault(text, crash, 4_000.06);
  assert.equal(
    next,
    text.replace(
      "until: 3s",
      "  - { at: 4000.125ms, do: crash, who: tracker, id: hand-1 }\nuntil: 7s",
    ),
  );
  const { schedule } = await parseScenario(next);
  assert.deepEqual(schedule.faults[1], { id: "hand-1", when: { at: 4_000.125 }, ...crash });
});

test("withFault() reports the syntax error in invalid YAML", () => {
  const crash = { verb: "crash", who: "tracker" } as const;
  assert.throws(() => withFault("scenario: [x\n", crash, 0), /syntax error first: .*line 2/);
});

costly.test("every fault button of the web UI produces a valid scenario fault", async () => {
  let text = "scenario: all\ncluster: { peers: 5 }\n";
  const offers = [...Object.values(FAULT_OFFERS).flat(), HEAL];
  for (const offer of offers) {
    // Before the run begins is as soon as it does.
    text = withFault(text, offer.createFault([]), 0);
    text = withFault(text, offer.createFault(["peer-2"]), 10);
    text = withFault(text, offer.createFault(["peer-2", "peer-4"]), 10.5);
  }
  const { schedule, warnings } = await parseScenario(text);
  assert.equal(schedule.faults.length, offers.length * 3);
  assert.deepEqual(warnings, []);
});

test("withSeed() replaces the runs, and drops the notes that are true only for another seed", async () => {
  const text =
    "scenario: s\nnotes: [{ at: 1ms, say: peer-2 leads }]\nruns: { seeds: 3..9, mode: live }\n";
  const own = await parseScenario(withSeed(text, "3"));
  assert.deepEqual([own.runs, own.schedule.notes?.length], [{ seed: 3 }, 1]);
  const other = await parseScenario(withSeed(text, "4"));
  assert.deepEqual([other.runs, other.schedule.notes], [{ seed: 4 }, undefined]);
});
