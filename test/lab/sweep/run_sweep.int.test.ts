import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, existsSync, writeFileSync } from "node:fs";
import { readFile, realpath } from "node:fs/promises";
import { extname, join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { parseAxes } from "../../../src/cli/lab/matrix.ts";
import { findRun, listRuns } from "../../../src/lab/run_folder/mod.ts";
import { planSweep, runSweep } from "../../../src/lab/sweep/mod.ts";
import { run } from "../../cli/fake_io.ts";
import { createSandbox, typeLine } from "../../docs/shell.ts";
import { ON_DENO, PROGRAM } from "../../docs/troupe.ts";
import { eventually } from "../../support/eventually.ts";
import { NEEDS_BASH } from "../../support/system.ts";
import type { TempDir } from "../../support/temp_dir.ts";
import { createProject, describeSweep, FILES, IMPORT_HOOK, parseLines, troupe } from "./support.ts";

const SWEEP = "run s.yaml --json --runs 3 --matrix params.size=1,2,3";
const WITHOUT_THRESHOLD = { "s.yaml": FILES["s.yaml"].replace(/^expect.*/m, "") };

function editAndLoadPart(dir: TempDir): string {
  writeFileSync(join(dir.path, "part.mjs"), "// edited");
  return "load part";
}

/** Replaces the end of the system's `work` with `code`. */
function endWorkWith(code: string): Record<string, string> {
  return { "system.mjs": FILES["system.mjs"].replace("if (size === failing)", `${code}; $&`) };
}

test("--bail leaves the same output and folders with one thread and with two", async () => {
  await using dir = await createProject(WITHOUT_THRESHOLD);
  const sweep = `${SWEEP},4,5 --runs 1 --bail --set params.failing=2`;
  const parallel = await troupe(dir, `${sweep} --jobs 2`);
  const folders = parseLines(parallel).map(({ folder }) => join(dir.path, folder)).reverse();
  assert.deepEqual((await listRuns(dir.path)).map(({ path }) => path), folders);
  assert.equal(await realpath(join(dir.path, ".troupe/runs/latest")), folders[0]);
  const sequential = await troupe(dir, `${sweep} --jobs 1`);
  assert.deepEqual([sequential.code, sequential.runs], [1, 2]);
  assert.deepEqual(await describeSweep(dir, parallel), await describeSweep(dir, sequential));
});

test("--bail starts no later setting while a worker runs the seed that fails", async () => {
  await using dir = await createProject(endWorkWith('if (run.seed === "2") throw "failed"'));
  const { code, runs } = await troupe(dir, `${SWEEP} --runs 2 --bail --jobs 2 --no-trace`);
  assert.deepEqual([code, runs], [1, 2]);
});

for (
  const [state, code] of Object.entries({
    "is busy": "return (async () => { for (;;) await run.sleep(1); })()",
    "is in an infinite loop": "for (;;)",
  })
) {
  test(`Ctrl+C keeps the runs of later settings that finished while a worker ${state}`, {
    skip: ON_DENO && code === "for (;;)" && "Deno cannot stop the thread",
  }, async () => {
    await using dir = await createProject({
      "s.yaml": WITHOUT_THRESHOLD["s.yaml"].replace("10ms", "20h"),
      ...endWorkWith(
        `if (size === 1 && run.seed === "2" || size === 3 && run.seed === "2") ${code}`,
      ),
    });
    const ran = await troupe(dir, `${SWEEP} --jobs 2 --no-trace`, (runs, interrupt) => {
      if (runs === 8) interrupt();
    });
    assert.equal(ran.code, 130);
    assert.deepEqual(parseLines(ran).map(({ summary }) => summary?.runs.all), [2, 3, 1]);
    assert.match(
      (await troupe(dir, "runs")).stdout,
      /sim +1 of 3 .*\n.* sim +3 .*\n.* sim +2 of 3 /,
    );
  });
}

test("one progress bar counts the runs of all settings", async () => {
  await using dir = await createProject();
  const { stderr } = await run(SWEEP.split(" "), {
    cwd: dir.path,
    tty: true,
    env: { TERM: "xterm" },
  });
  assert.match(stderr, /\] {2}0\/9 {2}size=1 \(1 of 3\)/);
});

test("an edit of the scenario during a sweep changes neither its runs nor its copies", async () => {
  await using dir = await createProject();
  const { code } = await troupe(dir, `${SWEEP} --jobs 1`, () => {
    writeFileSync(join(dir.path, "s.yaml"), "edited");
    writeFileSync(join(dir.path, "system.mjs"), FILES["system.mjs"]);
  });
  assert.equal(code, 0);
  const { path } = await findRun(dir.path, "latest");
  assert.equal(await readFile(join(path, "s.yaml"), "utf8"), FILES["s.yaml"]);
});

test("loading an edited actor module stops the sweep, which resumes once it is undone", async () => {
  await using dir = await createProject(WITHOUT_THRESHOLD);
  const sweep = `${SWEEP} --jobs 1 --no-trace`;
  const stopped = await troupe(dir, sweep, (runs) => {
    return runs === 5 && editAndLoadPart(dir);
  });
  assert.deepEqual([stopped.code, stopped.runs], [3, 5]);
  assert.match(stopped.stderr, /part\.mjs changed during the run\. Stopping/);
  await dir.write("part.mjs", FILES["part.mjs"]);
  const resumed = await troupe(dir, `${sweep} --reuse`);
  assert.deepEqual(parseLines(resumed).map(({ reused }) => reused), [3, 1, undefined]);
});

test("a live sweep stops when its new threads load an edited policy", async () => {
  await using dir = await createProject({
    "s.yaml": "scenario: s\ncluster: { peers: 1, policy: ./rules.mjs }\nuntil: 10ms\n",
    "rules.mjs": `import { appendFileSync } from "node:fs";
      import { isMainThread } from "node:worker_threads";
      if (!isMainThread) appendFileSync(new URL(import.meta.url), "// edited");
      export default () => ({});`,
  });
  const { code, stderr } = await troupe(dir, "run s.yaml --live --runs 2");
  assert.match(stderr, /rules\.mjs changed during the run\. Stopping/);
  assert.equal(code, 3);
  assert.deepEqual(await (await findRun(dir.path, "latest")).results(), []);
});

test("a sweep goes on if a script changes that it names but never loads", async () => {
  await using dir = await createProject(WITHOUT_THRESHOLD);
  const ran = await troupe(dir, "run s.yaml --runs 3 --jobs 1 --no-trace", () => {
    appendFileSync(join(dir.path, "part.mjs"), "// output");
  });
  assert.deepEqual([ran.code, ran.runs], [0, 3], ran.stderr);
});

test("an edit of any file that the code can import stops the sweep", async () => {
  for (const edited of ["system.mjs", "imported.mjs", "lazy.mjs", "rule.mjs"]) {
    await using dir = await createProject({
      ...WITHOUT_THRESHOLD,
      "imported.mjs": 'export default 0; export const load = () => import("./lazy.mjs");',
      "lazy.mjs": 'import "./rule.mjs";',
      "rule.mjs": "",
    });
    const ran = await troupe(dir, "run s.yaml --runs 3 --jobs 1 --no-trace", (runs) => {
      if (runs === 2) appendFileSync(join(dir.path, edited), "// edited");
    });
    assert.deepEqual([ran.code, ran.runs], [3, 2], edited);
    assert.ok(ran.stderr.includes(`${edited} changed during the run. Stopping`), ran.stderr);
    assert.equal((await (await findRun(dir.path, "latest")).results()).length, 1);
  }
});

test("a sweep that stops for an edit during its last trace exits with code 3", async () => {
  await using dir = await createProject();
  const { code, stderr } = await troupe(
    dir,
    "run s.yaml --runs 3 --jobs 1",
    (runs) => runs === 4 && editAndLoadPart(dir),
  );
  assert.match(stderr, /Stopping/);
  assert.equal(code, 3);
});

test("a scenario program can exceed 8 MiB", async () => {
  const lab = new URL(`../../../src/lab${extname(import.meta.url)}`, import.meta.url);
  await using dir = await createProject({
    "p.mjs": `import { scenario } from "${lab}";
      ${IMPORT_HOOK}
      export default scenario("p", (c) => (callHook(), c.start({ peers: 1 })));
      // ${"x".repeat(8 * 2 ** 20)}`,
  });
  const ran = await troupe(dir, "run p.mjs --runs 2 --no-trace");
  assert.deepEqual([ran.code, ran.runs], [0, 2], ran.stderr);
});

test("a simulation stops if its policy changes while a new worker may import it", async () => {
  const policy = `${IMPORT_HOOK} export default () => (callHook(), {});`;
  for (const jobs of [1, 2]) {
    await using dir = await createProject({
      "s.yaml": "scenario: s\ncluster: { peers: 1, policy: ./rules.mjs }\nuntil: 10ms\n",
      "rules.mjs": policy,
    });
    const ran = await troupe(dir, `run s.yaml --runs 2 --matrix until=1s,2s --jobs ${jobs}`, () => {
      const hasStarted = existsSync(join(dir.path, ".troupe"));
      if (hasStarted) writeFileSync(join(dir.path, "rules.mjs"), `${policy} // edited`);
    });
    assert.equal(ran.code, 3, ran.stderr);
    assert.match(ran.stderr, /rules\.mjs changed during the run/);
    assert.equal(await (await findRun(dir.path, "latest")).policyCode(), policy);
  }
});

test("--reuse continues the sweep of a killed process", async (t) => {
  const hangInFifthRun = 'if (process.env.HANGS && size === 2 && run.seed === "2") for (;;)';
  await using dir = await createProject(endWorkWith(hangInFifthRun));
  const sweep = `${SWEEP} --jobs 1 --no-trace`;
  const [program, ...args] = [...PROGRAM, ...sweep.split(" ")];
  const child = spawn(program!, args, {
    cwd: dir.path,
    stdio: "ignore",
    env: { ...process.env, HANGS: "1" },
  });
  t.after(() => void child.kill("SIGKILL"));
  await eventually("a result of the second setting", async () => {
    const folders = await listRuns(dir.path);
    return folders.length === 2 && (await folders[0]!.results()).length === 1;
  });
  child.kill("SIGKILL");
  await once(child, "close");
  const resumed = await troupe(dir, `${sweep} --reuse`);
  assert.deepEqual(parseLines(resumed).map(({ reused }) => reused), [3, 1, undefined]);
  assert.equal(resumed.runs, 2 + 5);
  assert.deepEqual(
    await describeSweep(dir, resumed),
    await describeSweep(dir, await troupe(dir, sweep)),
  );
});

test("a result that cannot be written stops the sweep without a verdict", {
  skip: NEEDS_BASH || (ON_DENO && "the size limit would also apply to Deno's cache"),
}, async () => {
  await using dir = await createProject();
  const line = `ulimit -f 8; troupe ${SWEEP} --runs 50 --jobs 1`;
  const { code, output } = await typeLine(line, await createSandbox(dir.path));
  assert.equal(code, 2);
  assert.match(output, /EFBIG.*results\.ndjson/);
  const folders = await listRuns(dir.path);
  assert.deepEqual(await Promise.all(folders.map((folder) => folder.verdict())), [undefined]);
});

test("a setting that throws keeps the earlier settings, and leaves no folder of a later one", async () => {
  await using dir = await createProject(WITHOUT_THRESHOLD);
  const axes = await parseAxes(["params.size=1,2,3"], []);
  const plan = await planSweep(["s.yaml"], { cwd: dir.path, axes, set: {}, runs: 2 });
  const reported: string[] = [];
  const ignore = (): void => {};
  const sweep = runSweep(plan, {
    root: dir.path,
    jobs: 2,
    bail: false,
    trace: false,
    reuse: false,
    shard: undefined,
    signal: new AbortController().signal,
    suggestCommands: () => ({}),
    listener: {
      onCheck: ignore,
      onNotReused: ignore,
      onStart: ignore,
      onTraceError: ignore,
      onCodeChange: ignore,
      onOutcome: ({ schedule, summary }) => reported.push(`${schedule.name}: ${summary?.runs.all}`),
      onResult({ name, seed }) {
        if (name === "tiny size=2" && seed === "2") throw new Error("failed on purpose");
      },
    },
  });
  await assert.rejects(sweep, /failed on purpose/);
  assert.deepEqual(reported, ["tiny size=1: 2"]);
  const schedules = await Promise.all((await listRuns(dir.path)).map((one) => one.schedule()));
  assert.deepEqual(schedules.map(({ name }) => name), ["tiny size=2", "tiny size=1"]);
});

test("writing a long trace causes no warning about the simulated actors", {
  skip: NEEDS_BASH,
}, async () => {
  const [imports] = FILES["system.mjs"].split("\n");
  await using dir = await createProject({
    "s.yaml": "scenario: chatter\nsystem: ./system.mjs\nuntil: 1s",
    "system.mjs": `${imports.replace("supervisor", "actor, child, supervisor")}
      const start = actor((ctx) => ({
        count(n) {
          if (n > 0) ctx.registry.via(n % 2 ? "a" : "b").tell.count(n - 1);
        },
      }));
      export const root = supervisor({}, ["a", "b"].map((id) => child({ id, name: id, start })));
      export const work = (run) => run.system.registry.via("a").ask.count(1000);`,
  });
  const { code, output } = await typeLine("troupe run s.yaml", await createSandbox(dir.path), {
    apart: true,
  });
  assert.equal(code, 0, output);
  assert.doesNotMatch(output, /Warning/);
});
