import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { extname, join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { findRun, listRuns } from "../../../src/lab/run_folder/mod.ts";
import { writeReport } from "../../../src/web/page/report/report_of_folder.ts";
import { PROGRAM } from "../../docs/troupe.ts";
import { eventually } from "../../support/eventually.ts";
import { type TempDir, tempDir } from "../../support/temp_dir.ts";

const TROUPE = new URL(`../../../src/mod${extname(import.meta.url)}`, import.meta.url);

const HARNESS = `import { child, fromModule, supervisor } from "${TROUPE}";
export function root({ params, seed }) {
  const start = fromModule(new URL(params.file + ".mjs", import.meta.url));
  return supervisor({}, [child({ id: "n", name: "n", start, args: { seed }, placement: "thread" })]);
}
export const options = ({ params }) => params.file === "looping" ? { stallTimeout: 3_000 } : {};
export const work = (run) => run.record("value", 7);
export const checks = { answers: async (run) => await run.registry.via("n").ask.get() === 42 };`;

const SUBMISSIONS = {
  correct: "return { get: () => 42 };",
  wrong: "return { get: () => 41 };",
  throwing:
    'if (seed === "1") throw (console.log("seeking"), new Error("no peers")); return { get: () => 42 };',
  unparsable: "return { get: ) };",
  looping: "return { get() { for (;;); } };",
  livelock:
    "return { get: () => (ctx.self.tell.retry(), 42), retry: () => ctx.self.tell.retry() };",
  hungry: "return { get() { for (const all = [];;) all.push(Array(10_000).fill(0.5)); } };",
  slow:
    "return { get: () => (Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_500), 42) };",
  stuck: `return { get() {
    if (seed !== "3") return 42;
    process.getBuiltinModule("node:fs").writeFileSync("stuck", "");
    for (;;);
  } };`,
};

async function createProject(): Promise<TempDir> {
  const dir = await tempDir();
  await dir.write("harness.mjs", HARNESS);
  for (const [name, body] of Object.entries(SUBMISSIONS)) {
    const imports = `import { actor } from "${TROUPE}";`;
    await dir.write(
      `${name}.mjs`,
      `${imports}\nexport default actor((ctx, { seed }) => { ${body} });`,
    );
  }
  const common = "system: ./harness.mjs\nparams: { file: correct }\nuntil: 100ms\n";
  await dir.write("calm.yaml", `scenario: calm\n${common}`);
  await dir.write(
    "crash.yaml",
    `scenario: crash\n${common}faults: [{ at: 9ms, do: crash, who: n }]`,
  );
  await dir.write(
    "limit.yaml",
    `scenario: limit\n${common}expect: { stats: { value.max: "< 5" } }`,
  );
  return dir;
}

/** A process of its own, because Deno cannot stop a thread that loops. */
function start({ path: cwd }: TempDir, line: string, env: Record<string, string> = {}) {
  const [program, ...args] = [...PROGRAM, ...line.split(" ")];
  const child = spawn(program!, args, { cwd, env: { ...process.env, NO_COLOR: "1", ...env } });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => output += text);
  return { child, ended: once(child, "close").then(([code]) => ({ code, output })) };
}

test("one command grades broken submissions against two scenarios", async () => {
  await using dir = await createProject();
  const files = "correct,wrong,throwing,unparsable,looping";
  const { code, output } = await start(
    dir,
    `run calm.yaml crash.yaml --matrix params.file=${files}`,
  )
    .ended;
  assert.equal(code, 1, output);
  assert.deepEqual(output.trim().split("\n").slice(-5).map((row) => row.trim().split(/ +/)), [
    ["correct", "ok", "ok"],
    ...files.split(",").slice(1).map((file) => [file, "FAIL", "FAIL"]),
  ], output);
  assert.match(output, /no peers.*\(at throwing\.mjs:2:\d+\)/);
  assert.match(output, /\(at unparsable\.mjs:2:\d+\)/);
  assert.match(output, /no progress for 3 real seconds in get\(\) of n at \d+ ms/);
  assert.doesNotMatch(output, /tracker|failover/i);
});

test("the seeds after a failed start run, and the failure replays", async () => {
  await using dir = await createProject();
  await start(dir, "run calm.yaml --set params.file=throwing --runs 3").ended;
  const results = await (await findRun(dir.path, "latest")).results();
  assert.deepEqual(results.map(({ verdict }) => verdict), ["fail", "pass", "pass"]);
  await start(dir, "report --out report.html").ended;
  assert.ok((await readFile(join(dir.path, "report.html"), "utf8")).includes("logs seeking"));
  const { code, output } = await start(dir, "replay latest").ended;
  assert.equal(code, 1);
  assert.match(output, /run-completes: .*no peers.*\nidentical/);
});

test("a livelock fails only its own run", async () => {
  await using dir = await createProject();
  const line = "run calm.yaml --no-trace --jobs 1 --matrix params.file=livelock,correct";
  const { output } = await start(dir, line).ended;
  assert.match(output, /Livelock.*The last call was retry\(\) of n\./);
  assert.match(output, /^ok .*file=correct/m);
});

test("an exhausted heap fails only its own run", async () => {
  await using dir = await createProject();
  const limit = "--max-old-space-size=300";
  const line = "run calm.yaml --jobs 1 --matrix params.file=hungry,correct";
  const { output } = await start(dir, line, { NODE_OPTIONS: limit, DENO_V8_FLAGS: limit }).ended;
  assert.match(output, /exhausted the heap in get\(\) of n at/);
  assert.match(output, /^ok .*file=correct/m);
});

test("a computation that is shorter than the stall timeout passes", async () => {
  await using dir = await createProject();
  const { code, output } = await start(dir, "run calm.yaml --set params.file=slow").ended;
  assert.equal(code, 0, output);
});

test(
  "SIGTERM ends a run and a search that loop",
  { skip: process.platform === "win32" },
  async () => {
    for (const command of ["run", "fuzz"]) {
      await using dir = await createProject();
      const { child, ended } = start(dir, `${command} calm.yaml --set params.file=stuck --seed 3`);
      await eventually("the loop", () => existsSync(join(dir.path, "stuck")));
      // After `child.kill()`, Deno reports the signal instead of the exit code.
      process.kill(child.pid!, "SIGTERM");
      assert.equal((await ended).code, 143, command);
    }
  },
);

test("a killed experiment never passes, and shows its thresholds and missing runs", async () => {
  for (const [file, verdict] of [["calm.yaml", "inconclusive"], ["limit.yaml", "FAIL"]] as const) {
    await using dir = await createProject();
    const line = `run ${file} --matrix params.file=correct,stuck --runs 9 --jobs 1`;
    const { child, ended } = start(dir, line);
    await eventually("the loop", () => existsSync(join(dir.path, "stuck")));
    await eventually(
      "two results",
      async () => (await (await listRuns(dir.path))[0]!.results())[1],
    );
    child.kill("SIGKILL");
    await ended;
    const shown = await start(dir, "show latest").ended;
    assert.equal(shown.code, 3);
    assert.match(shown.output, new RegExp(`verdict +${verdict} +stopped after 2 of 9 runs`));
    assert.equal(/FAIL +value\.max < 5/.test(shown.output), verdict === "FAIL");
    assert.match((await start(dir, "runs").ended).output, /unfinished +sim +2 of 9/);
    const folder = await findRun(dir.path, "latest");
    const readReport = async () => await readFile(await writeReport(folder), "utf8");
    const report = await readReport();
    assert.match(report, /Killed or still running after 2 of 9 runs/);
    assert.match(report, /of 2 settings/);
    assert.doesNotMatch(report, /class="verdict pass"/);
    // Earlier releases saved no plan.
    await rm(join(folder.path, "plan.json"));
    assert.doesNotMatch(await readReport(), /class="verdict pass"/);
  }
});
