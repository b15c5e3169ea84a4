import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { appendFile, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { extname, join } from "node:path";
import { test } from "node:test";
import { keyedRandom } from "../../../src/actors/mod.ts";
import { findRun, listRuns } from "../../../src/lab/run_folder/mod.ts";
import { ON_DENO } from "../../docs/troupe.ts";
import { copyRuns, createProject, describeSweep, FILES, parseLines, troupe } from "./support.ts";

const SWEEP = "run s.yaml --jobs 1 --runs 4 --matrix params.size=1,2";

const EDITS: readonly Record<string, string>[] = [
  { "s.yaml": FILES["s.yaml"].replace("10ms", "20ms") },
  { "system.mjs": FILES["system.mjs"].replace("* size", "* 2 * size") },
  { "imported.mjs": "export default 1;" },
];

test("random sweeps in interrupted, damaged and edited shards combine to a direct run", async () => {
  let reusedInAll = 0;
  for (let seed = 1; seed <= 12; seed++) {
    const random = keyedRandom(seed);
    const sweep = `run s.yaml --json --seed ${random.below(20)} --runs ${1 + random.below(6)} ` +
      `--matrix params.size=${[1, 2, 3].slice(random.below(3))} --set params.failing=${
        random.below(6)
      }`;
    await using combined = await createProject();
    const count = 1 + random.below(4);
    const reusable: string[] = [];
    for (let index = 1; index <= count; index++) {
      const edit = EDITS[random.below(3 * EDITS.length)];
      await using machine = await createProject(edit);
      const lastRun = random.below(8);
      await troupe(machine, `${sweep} --jobs 1 --shard ${index}/${count}`, (runs, interrupt) => {
        if (runs === lastRun) interrupt();
      });
      const folders = await listRuns(machine.path);
      for (const folder of folders) {
        if (random.below(4) === 0) {
          const results = join(folder.path, "results.ndjson");
          await truncate(results, Math.max(0, (await readFile(results)).length - 10));
          await rm(join(folder.path, "verdict.json"));
        }
        if (edit === undefined) reusable.push(...(await folder.results()).map(({ name }) => name));
      }
      if (folders.length > 0) await copyRuns(machine, combined);
    }
    const reusing = await troupe(combined, `${sweep} --jobs ${seed % 6 === 0 ? 2 : 1} --reuse`);
    const direct = await troupe(combined, `${sweep} --jobs 1`);
    assert.deepEqual(await describeSweep(combined, reusing), await describeSweep(combined, direct));
    const reused = parseLines(reusing).reduce(
      (sum, { reused = 0, repeated = 0 }) => sum + reused - repeated,
      0,
    );
    // One saved run of each setting is repeated.
    assert.equal(
      reused,
      reusable.length - new Set(reusable).size,
      `seed ${seed}: ${reusing.stderr}`,
    );
    reusedInAll += reusable.length;
  }
  assert.ok(reusedInAll > 20);
});

test("--reuse repeats one seed of each setting, and runs only new seeds and settings", async () => {
  await using dir = await createProject();
  await troupe(dir, SWEEP);
  assert.equal((await troupe(dir, `${SWEEP} --reuse --measure value.max`)).runs, 2);
  const { runs, stdout, stderr } = await troupe(dir, `${SWEEP},3 --runs 5 --reuse`);
  assert.deepEqual([runs, stderr], [3 + 7, ""]);
  assert.match(stdout, /^Reused 6 of 15 runs\.\nRepeated 2 saved runs as a check\.$/m);
});

test("--reuse counts no run as reused if each setting has one seed", async () => {
  await using dir = await createProject();
  await troupe(dir, `${SWEEP} --runs 1`);
  const { runs, stdout } = await troupe(dir, `${SWEEP} --runs 1 --reuse`);
  assert.equal(runs, 2);
  assert.match(stdout, /^Reused 0 of 2 runs\.$/m);
  assert.doesNotMatch(stdout, /\d reused/);
});

test("a matrix reuses the results of a plain run with the same values", async () => {
  await using dir = await createProject();
  await troupe(dir, "run s.yaml --runs 4");
  const lines = parseLines(await troupe(dir, `${SWEEP} --json --reuse`));
  assert.deepEqual(lines.map(({ reused }) => reused), [4, undefined]);
});

test("a checkout with CRLF line endings reuses the results of one with LF", async () => {
  await using first = await createProject();
  await using dir = await createProject({
    "system.mjs": FILES["system.mjs"].replaceAll("\n", "\r\n"),
  });
  await troupe(first, SWEEP);
  await copyRuns(first, dir);
  assert.match((await troupe(dir, `${SWEEP} --reuse`)).stdout, /^Reused 6 of 8/m);
});

test("--reuse runs a module with a computed import again", async () => {
  await using dir = await createProject({
    "imported.mjs": 'await import(["./part", "mjs"].join(".")); export default 0;',
  });
  await troupe(dir, SWEEP);
  const { stdout, stderr } = await troupe(dir, `${SWEEP} --reuse`);
  assert.match(stderr, /imported\.mjs imports a computed path/);
  assert.match(stdout, /^Reused 0 of 8/m);
});

test("--reuse runs a system again that loaded an actor module by a computed path", async () => {
  await using dir = await createProject({
    "system.mjs": FILES["system.mjs"].replace("${params.part}.mjs", "${params.part}.${'mjs'}"),
  });
  await troupe(dir, SWEEP, () => "load part");
  const { stderr } = await troupe(dir, `${SWEEP} --reuse`);
  assert.match(stderr, /marked their folders with stale\.txt/);
});

test("--reuse finishes if only its check of a saved run loads a computed path", async () => {
  await using dir = await createProject({
    "system.mjs": FILES["system.mjs"].replace("${params.part}.mjs", "${params.part}.${'mjs'}"),
  });
  await troupe(dir, SWEEP);
  const { code, stdout } = await troupe(dir, `${SWEEP} --reuse`, (run) => run === 1 && "load part");
  assert.equal(code, 0);
  assert.match(stdout, /^Reused 0 of 8/m);
});

test("--reuse says why it ignores saved results", async () => {
  await using first = await createProject();
  await troupe(first, "run s.yaml --runs 3");
  const assertIgnored = async (reason: RegExp, edit = {}, options = "--runs 3") => {
    await using dir = await createProject(edit);
    await copyRuns(first, dir);
    const { stdout, stderr } = await troupe(dir, `run s.yaml --reuse ${options}`);
    assert.match(stderr, reason);
    assert.match(stdout, /^Reused 0 of/m);
  };
  await assertIgnored(/the scenario or its settings have changed/, EDITS[0]);
  await assertIgnored(/a file that it imports has changed/, { "part.mjs": "// edited" });
  await assertIgnored(/settings have changed/, {}, "--runs 3 --measure download.time(near).p50");
  await assertIgnored(/they ran with --sim/, {}, "--live");
  await assertIgnored(/depends on its thresholds/, {}, "--runs 1");
  const saved = await findRun(first.path, "latest");
  await appendFile(join(saved.path, "results.ndjson"), "{\n");
  await assertIgnored(/results\.ndjson:4 is corrupt/);
  const inputs = join(saved.path, "inputs.json");
  await writeFile(inputs, JSON.stringify({ ...await saved.inputs(), version: "0.0.1" }));
  await assertIgnored(/saved by troupe 0\.0\.1/);
  await rm(inputs);
  await assertIgnored(/do not record their inputs/);
});

test("--reuse does not mention an earlier trial whose seeds it does not need", async () => {
  await using dir = await createProject();
  await troupe(dir, "run s.yaml");
  await troupe(dir, "run s.yaml --runs 3");
  const { stdout, stderr } = await troupe(dir, "run s.yaml --runs 4 --reuse");
  assert.match(stdout, /^Reused 2 of 4/m);
  assert.equal(stderr, "");
});

test("a repeat with another result discredits all settings of the module, also later", async () => {
  await using first = await createProject();
  await using edited = await createProject({ "hidden.txt": "1" });
  await troupe(first, `${SWEEP} --seed 2`);
  await copyRuns(first, edited);
  const { stdout, stderr } = await troupe(edited, `${SWEEP} --runs 2 --reuse`);
  assert.match(stderr, /and 1 other setting: seed 2 of "tiny size=1" now has a different result/);
  assert.match(stdout, /^Reused 0 of 4/m);
  assert.match((await troupe(edited, `${SWEEP} --reuse`)).stdout, /^Reused 2 of 8/m);
});

test("a repeat with another result discredits the settings that the command lacks", async () => {
  await using first = await createProject();
  await using edited = await createProject({ "hidden.txt": "1" });
  await troupe(first, SWEEP);
  await copyRuns(first, edited);
  await troupe(edited, "run s.yaml --runs 4 --set params.size=1 --reuse");
  const { stdout, stderr } = await troupe(
    edited,
    "run s.yaml --runs 4 --set params.size=2 --reuse",
  );
  assert.match(stderr, /marked their folders with stale\.txt/);
  assert.match(stdout, /^Reused 0 of 4/m);
});

test("a repeat with another result spares the scenarios of other modules, also later", async () => {
  const other = {
    "other.yaml": FILES["s.yaml"].replace("tiny", "other").replace("system.mjs", "other.mjs"),
    "other.mjs": FILES["system.mjs"].replace("? hidden", "? 0"),
  };
  await using first = await createProject(other);
  await using edited = await createProject({ ...other, "hidden.txt": "1" });
  const sweep = "run s.yaml other.yaml --runs 3 --json";
  await troupe(first, sweep);
  await copyRuns(first, edited);
  const lines = parseLines(await troupe(edited, `${sweep} --reuse`));
  assert.deepEqual(lines.map(({ reused }) => reused), [undefined, 3]);
  const stale = (await listRuns(edited.path)).filter(({ path }) =>
    existsSync(join(path, "stale.txt"))
  );
  assert.deepEqual(await Promise.all(stale.map(async (one) => (await one.schedule()).name)), [
    "tiny",
  ]);
});

test("--reuse ignores folders that disagree about a seed", async () => {
  await using first = await createProject();
  await using edited = await createProject({ "hidden.txt": "1" });
  await troupe(first, `${SWEEP} --seed 2`);
  await copyRuns(first, edited);
  await troupe(edited, `${SWEEP} --runs 2`);
  const { stdout, stderr } = await troupe(edited, `${SWEEP} --reuse`);
  assert.match(stderr, /seed 2 of "tiny size=1" has two different saved results/);
  assert.match(stdout, /^Reused 0 of 8/m);
});

test("--reuse keeps the traces of live runs, and repeats none", async () => {
  await using dir = await createProject();
  await troupe(dir, "run s.yaml --live --runs 2");
  assert.equal((await troupe(dir, "run s.yaml --live --runs 3 --reuse")).runs, 1);
  assert.deepEqual(await (await findRun(dir.path, "latest")).tracedSeeds(), ["1", "2", "3"]);
});

test("--reuse ignores the live results of another runtime", async () => {
  await using dir = await createProject();
  await troupe(dir, "run s.yaml --live");
  const saved = await findRun(dir.path, "latest");
  const inputs = await saved.inputs();
  assert.equal(inputs?.runtime, ON_DENO ? "deno" : "node");
  const runtime = ON_DENO ? "node" : "deno";
  await writeFile(join(saved.path, "inputs.json"), JSON.stringify({ ...inputs, runtime }));
  const { runs, stderr } = await troupe(dir, "run s.yaml --live --reuse");
  assert.match(stderr, /they ran live on another JavaScript runtime/);
  assert.equal(runs, 1);
});

test("the shards of a scenario program combine to a direct run", async () => {
  const lab = new URL(`../../../src/lab${extname(import.meta.url)}`, import.meta.url);
  await using dir = await createProject({
    "p.mjs": `import { scenario } from "${lab}";
      export default scenario("p", (c) => c.start({ peers: 2 }));`,
  });
  const sweep = "run p.mjs --runs 2 --json";
  for (const index of [1, 2]) await troupe(dir, `${sweep} --shard ${index}/2`);
  const reusing = await troupe(dir, `${sweep} --reuse`);
  assert.equal(parseLines(reusing)[0]!.reused, 2);
  assert.deepEqual(
    await describeSweep(dir, reusing),
    await describeSweep(dir, await troupe(dir, sweep)),
  );
});

test("a shard judges no threshold and prints no table, but reports a failed run", async () => {
  await using dir = await createProject();
  for (const shard of ["1/2", "1/4"]) {
    const { code, stdout } = await troupe(dir, `${SWEEP} --shard ${shard}`);
    assert.equal(code, 0);
    assert.match(stdout, /value\.n >= 3: not judged until the shards are combined/);
    assert.doesNotMatch(stdout, /VALUE\.MEAN|passed/);
  }
  assert.match((await troupe(dir, "show")).stdout, /This shard has only 1 of the 4 runs/);
  assert.equal((await troupe(dir, "replay")).code, 0);
  assert.equal((await troupe(dir, `${SWEEP} --shard 1/2 --set params.failing=2`)).code, 1);
  assert.equal((await troupe(dir, `${SWEEP} --shard 9/9`)).code, 0);
  for (const shard of ["0/2", "3/2", "2"]) {
    assert.equal((await troupe(dir, `${SWEEP} --shard ${shard}`)).code, 2);
  }
});
