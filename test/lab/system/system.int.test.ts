import assert from "node:assert/strict";
import { cp, mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { test } from "node:test";
import { culpritOf, fuzz, fuzzSchedule, runSchedule, shrink } from "../../../src/lab.ts";
import { moduleUrl } from "../../../src/actor.ts";
import { findRun, RunFolderWriter } from "../../../src/lab/run_folder/mod.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { parse, verdictsOf } from "./support.ts";

test("one scenario crashes, pauses and partitions actors in simulation and live", async () => {
  const schedule = await parse(`
faults:
  - { at: 10ms, do: pause, who: follower, for: 20ms }
  - { at: 20ms, do: partition, who: follower, for: 20ms }
  - { at: 30ms, do: crash, who: primary, for: 20ms }
until: 500ms
quiet: 60s
expect: { always: [supervision, answered] }`);
  for (const mode of ["sim", "live"] as const) {
    const result = await runSchedule(schedule, { seed: 1, mode });
    const { answered, supervision, "faults-fired": fired } = verdictsOf(result);
    assert.deepEqual([answered, supervision, fired], ["pass", "pass", "pass"]);
    assert.deepEqual(result.fired.map(({ undoneAt }) => undoneAt !== undefined), [
      true,
      true,
      true,
    ]);
    assert.equal(result.stats.system?.restarts, 1, mode);
  }
});

test("a live run rejects a clock fault", async () => {
  const schedule = await parse("faults: [{ at: 1s, do: clock, who: primary, rate: 2 }]");
  await assert.rejects(runSchedule(schedule, { seed: 1, mode: "live" }), { code: "refused_fault" });
});

test("fuzz() finds the lost write, and shrink() reduces it to one fault", async () => {
  const plan = { scenario: await parse("until: 500ms\nexpect: { allow: [converged] }") };
  const { failed } = await fuzz({ plan, seed: 1, runs: 300, ms: Infinity, jobs: 1, failures: 1 });
  const [result] = failed;
  assert.ok(result !== undefined);
  const { schedule, seed } = await shrink({
    schedule: fuzzSchedule(result.seed, plan),
    fired: result.fired,
    seed: result.seed,
    culprit: culpritOf(result)!,
    budget: { runs: 150, ms: Infinity },
    jobs: 1,
  });
  assert.equal(schedule.faults.length, 1);
  const smallest = await runSchedule(schedule, { seed, mode: "sim" });
  assert.equal(verdictsOf(smallest)["linearizable"], "fail");
});

test("fuzz() crashes the actors of a system that runs only on the main thread", async () => {
  const system = fileURLToPath(moduleUrl("./idle.ts", import.meta.url));
  const plan = { scenario: { ...await parse("until: 500ms"), system, checks: [] } };
  const { faults } = await fuzz({ plan, seed: 1, runs: 10, ms: Infinity, jobs: 1 });
  assert.deepEqual(Object.keys(faults), ["crash"]);
});

test("a saved run finds its module in a copy of the project, also in the older format", async () => {
  await using dir = await tempDir();
  const [ci, copy, moved] = ["ci", "copy", "moved"].map((name) => join(dir.path, name));
  const moduleIn = (project: string): string => join(project, "test", "system.js");
  await mkdir(join(ci!, "test"), { recursive: true });
  await writeFile(moduleIn(ci!), "");
  const schedule = { ...await parse(""), system: moduleIn(ci!) };
  await RunFolderWriter.create(ci!, schedule, { now: new Date() })[Symbol.asyncDispose]();
  const saved = await findRun(ci!, "latest");
  await cp(ci!, copy!, { recursive: true, filter: (path) => !path.endsWith("latest") });
  assert.equal((await (await findRun(copy!, "latest")).schedule()).system, moduleIn(copy!));

  const file = join(saved.path, "schedule.json");
  const written = JSON.parse(await readFile(file, "utf8"));
  assert.equal(written.system, "test/system.js");
  // Earlier releases saved the absolute path.
  await writeFile(file, JSON.stringify({ ...written, system: moduleIn(ci!) }));
  await rename(ci!, moved!);
  assert.equal((await (await findRun(moved!, "latest")).schedule()).system, moduleIn(moved!));
});
