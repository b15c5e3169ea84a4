import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario } from "../../../src/lab.ts";
import { FAULT_OFFERS, HEAL } from "../../../src/web/page/fault_offers.ts";
import { listActiveFaults } from "../../../src/web/page/history/active_faults.ts";
import { RunHistory } from "../../../src/web/page/history/history.ts";
import { parseRunSpec, simulateOpening } from "../../../src/web/page/opening.ts";
import { exportRun, withFault, withoutFault } from "../../../src/web/page/scenario_text.ts";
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
      "  - { at: 3s, do: undo, faults: [ f1 ] }\n" +
        "  - { at: 4000.125ms, do: crash, who: tracker, id: hand-1 }\nuntil: 7s",
    ),
  );
  const { schedule } = await parseScenario(next);
  assert.deepEqual(schedule.faults[2], { id: "hand-1", when: { at: 4_000.125 }, ...crash });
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

const LESSON = `scenario: s
without:
  rule: leases
  cluster: { mutant: endless-lease }
  fails: single-server
  notes: [{ at: &soon 1ms, say: peer-3 leads. }]
notes: [{ at: *soon, say: "{tracker} leads." }]
`;

/** Opens an exported file as `troupe play` does. */
async function reopen(text: string) {
  const { runs, without } = await parseScenario(text);
  return await parseRunSpec({ text, seed: String(runs.seed ?? 1), without: without !== undefined });
}

test("exportRun() opens the variant that was played, and keeps the other as a comment", async () => {
  assert.equal(exportRun({ text: LESSON, seed: "1", without: true }), LESSON);
  const text = exportRun({ text: LESSON, seed: "1", without: false });
  const played = await parseRunSpec({ text: LESSON, seed: "1", without: false });
  assert.deepEqual((await reopen(text)).schedule, played.schedule);
  assert.match(text, /^# +rule: leases$/m);
});

test("exportRun() does not pass off the captions of one seed as those of another", async () => {
  const own = "scenario: s\nnotes: [{ at: 1ms, say: peer-2 times out first. }]\n";
  for (const [text, without] of [[own, false], [LESSON, true], [LESSON, false]] as const) {
    const spec = { text, seed: "3", without };
    const exported = exportRun(spec);
    assert.deepEqual((await reopen(exported)).run.notes, (await parseRunSpec(spec)).run.notes);
    assert.match(exported, /^#.*say: peer-\d/m);
  }
});

test("exportRun() only adds the seed to the author's text", async () => {
  const withSeed = (text: string, seed: string) => exportRun({ text, seed });
  const text = "scenario: s\nnotes: [{at: 1ms,   say: a peer leads}]\n";
  assert.equal(withSeed(text, "1"), text);
  assert.equal(withSeed(text, "4"), `${text}runs: { seed: 4 }\n`);
  assert.equal(withSeed(`${text}runs: {seed: 12} # mine`, "4"), `${text}runs: {seed: 4} # mine`);
  const range = `${text}runs: { seeds: 1..50 }\n`;
  assert.match(withSeed(range, "4").replace(range, ""), /^# .* --seed 4\.\n$/);
  const runsOf = async (text: string) => (await parseScenario(withSeed(text, "4"))).runs;
  assert.deepEqual(await runsOf(`${text}runs: { mode: live }`), { mode: "live", seed: 4 });
  assert.deepEqual(await runsOf('{ "scenario": "json" }'), { seed: 4 });
});

test("a fault after the end of the run leaves the earlier faults and repetitions ended", async () => {
  const text = `scenario: s
faults:
  - { at: 100ms, do: partition, who: peer-3 }
  - { at: every 300ms, do: resign, who: tracker }
until: 1s
`;
  const { schedule } = await parseScenario(withFault(text, { verb: "crash" }, 1_100));
  const [, repeated, undo] = schedule.faults;
  assert.equal(Object(repeated!.when).until, 1_000);
  assert.deepEqual([undo!.when, undo!.with], [{ at: 1_000 }, { faults: ["f2", "f1"] }]);
});

function simulate(text: string, ms: number) {
  return simulateOpening({ text, seed: "1" }, { lines: Infinity, ms });
}

costly.test("a fault during the recovery fires no entry that the end had stopped", async () => {
  const text = `scenario: s
cluster: { latency: 1ms..3ms }
faults:
  - { at: 150ms, do: crash, who: tracker, hold: true }
  - { when: { event: win }, do: crash, who: tracker }
  - { at: 199ms..230ms, do: pause, who: follower }
until: 200ms
`;
  const { lines } = await simulate(text, Infinity);
  const end = lines.at(-1)!.t;
  assert.ok(lines.some(({ kind, t }) => kind === "election.win" && t > 230 && t < end));
  const edited = await simulate(withFault(text, { verb: "crash", who: "peer-2" }, end), end);
  assert.deepEqual(edited.lines.filter(({ t }) => t < end), lines.filter(({ t }) => t < end));
});

costly.test("ending one injection of a repeating fault leaves the others active", async () => {
  const text = "scenario: s\nfaults: [{ at: every 50ms, do: link, who: one, loss: 0.1 }]\n";
  const listAt = async (text: string, t: number) => {
    const { run, lines } = await simulate(text, t);
    const history = new RunHistory(run.peers);
    history.add(lines, t);
    return listActiveFaults(history, t);
  };
  const faults = await listAt(text, 160);
  assert.equal(faults.length, 3);
  for (const ended of faults.slice(0, 2)) {
    const edited = withFault(text, { verb: "undo", with: { faults: ended.ids } }, 160);
    assert.deepEqual(await listAt(edited, 170), faults.filter((one) => one !== ended));
  }
});

test("withoutFault() keeps the end and the ID of each other fault", async () => {
  const text = `scenario: s
faults:
  - { at: 200ms, do: partition, who: peer-1, id: hand-1 }
  - { at: 500ms, do: partition, who: peer-2, id: hand-2 }
  - { at: 600ms, do: undo, faults: [hand-1, hand-2], id: hand-3 }
  - { at: 700ms, do: undo, faults: hand-2 }
  - { at: 800ms, do: crash }
`;
  const { faults } = (await parseScenario(withoutFault(text, "hand-2"))).schedule;
  assert.deepEqual(faults.map(({ id }) => id), ["hand-1", "hand-3", "f5"]);
  assert.deepEqual(faults[1]!.with, { faults: ["hand-1"] });
});
