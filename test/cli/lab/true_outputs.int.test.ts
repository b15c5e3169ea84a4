// What the lab's commands print and save: no escape code, no private folder, no unmeasured figure.

import assert from "node:assert/strict";
import { cp, readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { test } from "node:test";
import { moduleUrl } from "../../../src/actor.ts";
import { findRun, RunFolder } from "../../../src/lab/run_folder/read.ts";
import { root } from "../../root.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";
import { readSamples } from "../../../src/lab/summary/read_samples.ts";

const LAB = moduleUrl("../../../src/lab.ts", import.meta.url);
const ACTORS = moduleUrl("../../../src/actor.ts", import.meta.url);
const SYSTEM = `import { supervisor } from "${ACTORS}";\nexport const root = supervisor({}, []);\n`;

async function createProject(files: Record<string, string>) {
  const dir = await tempDir();
  for (const [name, text] of Object.entries(files)) await dir.write(name, text);
  const troupe = (line: string) => run(line.split(" "), { cwd: dir.path });
  return { dir, troupe, [Symbol.asyncDispose]: () => dir[Symbol.asyncDispose]() };
}

function writeProgram(body: string): string {
  return `import { scenario } from "${LAB}";\nexport default scenario("x", async (c) => {${body}});`;
}

test("no command passes an escape code in a name to the terminal", async () => {
  await using lab = await createProject({
    "x.mjs": `${SYSTEM}export const checks = { "a\\x1b[2J": () => false };`,
    "x.yaml": 'scenario: "x\\e[8m"\nsystem: x.mjs\nuntil: 10ms',
    "y.yaml": 'scenario: y\nsystem: x.mjs\nuntil: 10ms\nexpect: { stats: { "b\\e[2J": "< 1" } }',
  });
  const lines = ["run x.yaml --dry-run", "run x.yaml y.yaml --runs 2", "show", "run x.yaml"];
  for (const line of [...lines, "show", "replay", "shrink", "fuzz x.yaml --seeds 1"]) {
    const { stdout, stderr } = await lab.troupe(line);
    assert.ok(!(stdout + stderr).includes("\x1b"), `${line}: ${JSON.stringify(stdout + stderr)}`);
    assert.match(stdout + stderr, /\\x1b/, line);
  }
});

test("a system's saved run and export have no absolute path and no unmeasured figure", async () => {
  await using lab = await createProject({
    "x.mjs": SYSTEM,
    "x.yaml": "scenario: x\nsystem: x.mjs\nuntil: 10ms",
  });
  await lab.troupe("run x.yaml");
  const { path } = await findRun(lab.dir.path, "latest");
  const { stdout } = await lab.troupe("export --format json");
  assert.equal(JSON.parse(stdout).schedule.system, "x.mjs");
  const saved = ["schedule.json", "summary.json", "results.ndjson"]
    .map((name) => readFile(join(path, name), "utf8"));
  for (const text of [stdout, ...await Promise.all(saved)]) {
    assert.ok(!text.includes(basename(lab.dir.path)), text);
    assert.doesNotMatch(text, /"(spurious|downloads|epochs|unavailable|unmeasured)"/);
  }
  assert.match((await lab.troupe("replay")).stdout, /^identical to the original/m);
});

test("the default CSV has a row for an unfinished failover, and marks its lower bounds", async () => {
  await using lab = await createProject({
    "x.yaml": `scenario: x
cluster: { peers: 2 }
faults: [{ at: 100ms, do: crash, who: tracker, hold: true }]
until: 600ms`,
  });
  await lab.troupe("run x.yaml");
  const [head = [], ...rows] = (await lab.troupe("export")).stdout.trim().split("\r\n")
    .map((line) => line.split(","));
  const cells = rows.map((row) => ["allMs", "lowerBounds"].map((key) => row[head.indexOf(key)]));
  assert.deepEqual(cells, [["500", "unavailableMs allMs"]]);
});

test("a command is inconclusive if no run of any setting reads a parameter", async () => {
  await using lab = await createProject({
    "x.scenario.mjs": writeProgram(
      "await c.start({ peers: 1 }); if (c.params.waits) await c.sleep(c.params.time);",
    ),
  });
  const matrix = "run x.scenario.mjs --matrix params.waits=true,false --set params.time=10ms";
  assert.equal((await lab.troupe(matrix)).code, 0);
  const { code, stderr } = await lab.troupe(`${matrix} --set params.tmie=1s`);
  assert.equal(code, 3);
  assert.match(stderr, /no run read c\.params\.tmie,/);
  assert.doesNotMatch(stderr, /no run read c\.params\.time/);
});

test("a run in the form of 0.11.0 opens with its verdict, its caveats and true totals", async () => {
  const downloads = { done: 1, failed: 3, unfinished: 2, bytes: 9 };
  const check = { check: "agreed", verdict: "pass", message: "", mended: "at the end" };
  const stats = { failovers: [], spurious: 0, epochs: 1, messages: {}, unavailable: 0, downloads };
  const result = { v: 1, seed: "1", verdict: "pass", checks: [check], stats };
  const ofSystem = { system: {}, spurious: { count: 0 }, unmeasured: ["spurious", "downloads"] };
  await using lab = await createProject({
    "results.ndjson": `${JSON.stringify(result)}\n`,
    "summary.json": JSON.stringify({ v: 1, verdict: "pass", checks: [], downloads, ...ofSystem }),
  });
  const folder = new RunFolder(lab.dir.path);
  const [read] = await folder.results();
  assert.deepEqual([read!.verdict, read!.checks[0]!.caveat], ["pass", "at the end"]);
  assert.deepEqual(read!.stats.downloads, { done: 1, failed: 1, running: 2, bytes: 9 });
  assert.deepEqual(readSamples(read!, "downloads.failed"), { values: [], unfinished: [1] });
  assert.deepEqual(await folder.summary(), { v: 1, verdict: "pass", checks: [], system: {} });
});

test("a fuzz run that 0.11.0 saved with its random faults opens, and replays", async () => {
  await using lab = await createProject({
    "counter.mjs": `import { actor, child, supervisor } from "${ACTORS}";
const start = actor(() => ({ add() {} }));
export const root = supervisor({}, [child({ id: "counter", name: "counter", start })]);
export const checks = { steady: () => false };`,
  });
  const saved = join(root(), "test", "cli", "lab", "saved_with_random_faults");
  await cp(saved, join(lab.dir.path, ".troupe", "runs"), { recursive: true });
  assert.match((await lab.troupe("show fuzz-1")).stdout, /FAIL +steady/);
  const report = await lab.troupe("report fuzz-1");
  assert.deepEqual([report.code, report.stderr], [0, ""]);
  assert.match(await readFile(report.stdout.trim(), "utf8"), /the check returned false/);
  const { code, stdout, stderr } = await lab.troupe("replay fuzz-1");
  assert.deepEqual([code, stderr], [1, ""]);
  assert.match(stdout, /crash counter[^]*FAIL +steady[^]*it was saved by troupe 0\.11\.0/);
});
