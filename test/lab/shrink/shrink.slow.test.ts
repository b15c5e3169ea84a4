import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, it } from "node:test";
import { type RunResult, runSchedule } from "../../../src/lab/run/mod.ts";
import { runAndSave, RunFolderWriter } from "../../../src/lab/run_folder/mod.ts";
import { parseScenario, type Schedule } from "../../../src/lab/scenario/mod.ts";
import { culpritOf, findMutantCounterexample, shrink } from "../../../src/lab/shrink/mod.ts";
import { runTrial } from "../../../src/lab/shrink/trial.ts";
import { run } from "../../cli/fake_io.ts";
import { tempDir } from "../../support/temp_dir.ts";

const SEED = "1";
const HARMLESS_FAULTS = Array.from(
  { length: 38 },
  (_, i) => `  - { at: ${20 + 25 * i}ms, do: pause, who: peer-${1 + i % 3}, for: 5ms }`,
);
/** With any seed, the partitioned tracker keeps serving beside its successor. */
const SCENARIO = `scenario: two trackers
cluster: { peers: 3, mutant: endless-lease }
faults:
${HARMLESS_FAULTS.join("\n")}
  - { at: 100ms, do: partition, who: tracker, for: 700ms }
until: 1s
expect: { eventually: { agreed: 2s } }
`;

interface Failure {
  readonly schedule: Schedule;
  readonly seed: string;
  readonly result: RunResult;
}

async function manyFaults(): Promise<Failure> {
  const { schedule } = await parseScenario(SCENARIO);
  assert.equal(schedule.faults.length, 39);
  const result = await runSchedule(schedule, { seed: SEED, mode: "sim" });
  assert.equal(culpritOf(result)?.id, "I6");
  return { schedule, seed: SEED, result };
}

describe("shrinking a mutant's failing schedule of 39 faults", () => {
  let failure: Promise<Failure> | undefined;
  const found = (): Promise<Failure> => failure ??= manyFaults();

  it("troupe shrink writes a file with at most 3 faults that fails under troupe run", async (t) => {
    const { schedule, seed } = await found();
    await using dir = await tempDir();
    {
      const now = new Date(0);
      await using writer = RunFolderWriter.create(dir.path, schedule, { now });
      await runAndSave(schedule, { writer, seeds: [seed], mode: "sim", time: now });
    }
    const argv = ["shrink", "latest", "-o", "small.yaml", "--json"];
    const { code, stdout, stderr } = await run(argv, { cwd: dir.path });
    assert.deepEqual([code, stderr], [0, ""]);
    const said = JSON.parse(stdout);
    assert.equal(said.faults.before, schedule.faults.length);
    assert.equal(said.culprit.id, "I6");
    assert.ok(said.log.some(({ kept }: { kept: boolean }) => kept));
    t.diagnostic(`${said.runs} runs, ${Math.round(said.ms)} ms`);
    const text = await readFile(join(dir.path, "small.yaml"), "utf8");
    const { schedule: written, runs } = await parseScenario(text);
    assert.ok(written.faults.length <= 3);
    assert.equal(String(runs.seed), said.seed);
    const again = await run(["run", "small.yaml"], { cwd: dir.path });
    assert.equal(again.code, 1, again.stdout);
    assert.match(again.stdout, /FAIL +single-server/);
  });

  it("runTrial() starts no further seed after its time limit", async () => {
    const { schedule, result } = await found();
    const healthy: Schedule = { ...schedule, cluster: { peers: 3 }, faults: [] };
    const trial = { schedule: healthy, seeds: ["1", "2", "3"], culprit: culpritOf(result)! };
    assert.equal((await runTrial({ ...trial, ms: 60_000 })).runs, 3);
    assert.equal((await runTrial({ ...trial, ms: 0 })).runs, 1);
  });

  it("shrink() rejects a seed with which the schedule does not fail", async () => {
    const { schedule, result } = await found();
    const culprit = culpritOf(result)!;
    const healthy = { ...schedule, cluster: { peers: 3 }, faults: [] };
    await assert.rejects(
      shrink({ schedule: healthy, seed: "1", culprit }),
      /seed is "1", expected a seed with which single-server fails/,
    );
  });
});

describe("findMutantCounterexample()", () => {
  it("returns a counterexample only for a mutant whose bug does not depend on timing", () => {
    const story = findMutantCounterexample("cede-from-any-role")!;
    assert.match(story[0]!, /^I\d+: /);
    assert.ok(story.length > 5);
    assert.equal(findMutantCounterexample("lease-from-receive-time"), undefined);
  });
});
