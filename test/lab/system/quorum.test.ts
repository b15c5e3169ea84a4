import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import { parseScenario, runSchedule, summarise, type TraceLine } from "../../../src/lab.ts";
import { renderSystemRun } from "../../../src/lab/report/system_run.ts";

const CLAIMANTS = fileURLToPath(moduleUrl("./claimants.ts", import.meta.url));

/** Runs five members for a second. By default, three follow `a`, and two follow `d`. */
async function run(
  quorum: unknown,
  faults = "[]",
  follows: object = { a: "a", b: "a", c: "a", d: "d", e: "d" },
) {
  const params = { follows, quorum };
  const { schedule } = await parseScenario(
    `scenario: quorum
system: ${JSON.stringify(CLAIMANTS)}
params: ${JSON.stringify(params)}
faults: ${faults}
until: 1s`,
    { folder: dirname(CLAIMANTS) },
  );
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine) => void lines.push(line);
  const result = await runSchedule(schedule, { seed: 1, mode: "sim", onLine });
  const notes = summarise([result]).notes.join("\n");
  return { result, lines, samples: result.stats.samples!, notes };
}

const CRASH_D = "[{ at: 400ms, do: crash, who: d, stay: true }]";

test("a leader without a quorum counts as a second leader, but not as a split brain", async () => {
  const { samples, notes } = await run(undefined, CRASH_D);
  assert.deepEqual(
    [samples["several-leaders"]!.values, samples["split-brain"]!.values],
    [[400], [0]],
  );
  assert.match(notes, /several members claimed to lead at once, for 400 ms/);
  assert.doesNotMatch(notes, /served/);
});

test("outages are not measured if only leaders announce themselves, unless the quorum is 1", async () => {
  const follows = { a: "a", d: "d" };
  const { samples, result } = await run(undefined, CRASH_D, follows);
  assert.equal(samples["unavailable"], undefined);
  assert.ok(result.checks.some(({ caveat }) => caveat?.includes('only leaders emitted "leader"')));
  assert.deepEqual((await run(1, CRASH_D, follows)).samples["unavailable"]?.values, [0]);
});

test("two leaders with a quorum each are a split brain", async () => {
  const { samples, notes } = await run(2, CRASH_D);
  assert.deepEqual(samples["split-brain"]!.values, [400]);
  assert.match(notes, /several members served at once, for 400 ms/);
});

test("a split brain that lasts until the end is a lower bound", async () => {
  const { samples } = await run(2);
  assert.deepEqual(samples["split-brain"], { unit: "ms", values: [], unfinished: [1_000] });
});

test("a leader on the smaller side of a partition does not end an outage", async () => {
  const { samples } = await run(
    1,
    "[{ at: 200ms, do: partition, groups: [[a], [d], [b, c, e]], for: 300ms }]",
  );
  assert.deepEqual(samples["unavailable"]!.values, [300]);
});

test("rejects an invalid quorum, and explains a quorum that exceeds the members", async () => {
  for (const quorum of [0, 1.5, "2"]) await assert.rejects(run(quorum), /options\.quorum/);
  const { result, samples } = await run(6);
  assert.equal(samples["unavailable"], undefined);
  const { caveat } = result.checks.find(({ check }) => check === "leader-events")!;
  assert.match(caveat!, /the quorum is 6, but 5 actors emitted "leader"/);
});

test("the timeline shows each leader until it crashes or the run ends", async () => {
  const { result, lines } = await run(undefined, CRASH_D);
  const page = renderSystemRun({ why: "the only run", result, lines });
  const titles = page.text.match(/\w leads [^<]*/g);
  assert.deepEqual(titles, ["a leads until 1.000 s", "d leads until 0.400 s"]);
});

test("the timeline gives each side of a partition its own color", async () => {
  for (const sides of ["groups: [[a, b], [c, d, e]]", "who: [a, b]"]) {
    const { result, lines } = await run(undefined, `[{ at: 200ms, do: partition, ${sides} }]`);
    const { text } = renderSystemRun({ why: "the only run", result, lines });
    const colors = [...text.matchAll(/class="fault"[^>]*fill="(.*?)"/g)].map(([, color]) => color);
    assert.deepEqual(colors.map((color) => colors.indexOf(color)), [0, 0, 2, 2, 2], sides);
  }
});
