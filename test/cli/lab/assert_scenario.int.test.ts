import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import { assertScenario, fuzz, readScenario, runMany } from "../../../src/lab.ts";
import { troupe } from "../../docs/troupe.ts";
import { tempDir } from "../../support/temp_dir.ts";

const SYSTEM = fileURLToPath(moduleUrl("../../lab/system/fragile.ts", import.meta.url));

/** Calls `body` in a new working directory that has the scenario `s.yaml`. */
async function inProject(body: (file: string) => Promise<void>): Promise<void> {
  await using dir = await tempDir();
  const file = await dir.write(
    "s.yaml",
    `scenario: s\nsystem: ${JSON.stringify(SYSTEM)}\nparams: { flaw: none }
faults: [{ at: 100ms, do: partition, who: backup, for: 60ms }]
until: 300ms\nquiet: 200ms\nruns: { seeds: 4..5 }`,
  );
  const before = process.cwd();
  process.chdir(dir.path);
  await body(file).finally(() => process.chdir(before));
}

const FUZZ = { fuzz: true, runs: 2, jobs: 1, faults: ["partition"] } as const;

test("assertScenario() resolves for a pass, and its error says how to replay a failure", () =>
  inProject(async (file) => {
    await assertScenario(pathToFileURL(file));
    await assertScenario("s.yaml", FUZZ);
    for (const options of [{}, FUZZ]) {
      const set = { "params.flaw": "hangs" };
      const error = await assertScenario("s.yaml", { ...options, set }).catch((error) => error);
      assert.match(error.message, /progress.*client 1 got no answer/);
      const [, words] = / (replay \S+.*)$/m.exec(error.message)!;
      const { code, output } = await troupe(words!.trim().split(" "), process.cwd());
      assert.equal(code, 1, output);
      assert.match(output, /identical to the original run, event for event/);
    }
  }));

test("assertScenario() rejects an inconclusive search, an invalid input and an abort", () =>
  inProject(async () => {
    await assert.rejects(
      assertScenario("s.yaml", { ...FUZZ, set: { "params.flaw": "refuses" } }),
      /was inconclusive[^]*\d+ of \d+ operations succeeded[^]*2 of 2 runs inconclusive/,
    );
    await assert.rejects(assertScenario("t.yaml"), /"t.yaml" not found/);
    await assert.rejects(assertScenario("s.yaml", { runs: 0 }), /--runs/);
    const controller = new AbortController();
    const running = assertScenario("s.yaml", { ...FUZZ, runs: 1e6, signal: controller.signal });
    setImmediate(() => controller.abort(new Error("enough")));
    await assert.rejects(running, /enough/);
  }));

test("fuzz() counts inconclusive runs, and it and runMany() start at the file's seed", () =>
  inProject(async (file) => {
    const { schedule } = await readScenario(file, { set: { "params.flaw": "refuses" } });
    const plan = { scenario: schedule, faults: FUZZ.faults };
    const { runs, to, inconclusive, verdict } = await fuzz({ plan, runs: 2, jobs: 1 });
    assert.deepEqual([runs, to, inconclusive, verdict], [2, 5, 2, "inconclusive"]);
    const results = await runMany(schedule, { mode: "sim" });
    assert.deepEqual(results.map(({ seed }) => seed), ["4", "5"]);
  }));
