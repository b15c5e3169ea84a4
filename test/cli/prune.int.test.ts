import assert from "node:assert/strict";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { lockRun } from "../../src/actors/runtime/threads/disk/folder_lock.ts";
import { hideFromGit } from "../../src/p2p/cluster/folders/private_folder.ts";
import { foreignOwner } from "../p2p/cluster/foreign_owner.ts";
import { tempDir } from "../support/temp_dir.ts";
import { run } from "./fake_io.ts";

const RUNS = ".troupe/runs";

/** Runs in `root`, each an hour older than the one before, with these files. */
function keep(
  root: string,
  runs: Readonly<Record<string, Readonly<Record<string, string>>>>,
): void {
  for (const [age, [id, files]] of Object.entries(runs).entries()) {
    for (const [name, text] of Object.entries(files)) {
      const path = join(root, RUNS, id, name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
    }
    const at = Date.now() / 1_000 - age * 3_601;
    utimesSync(join(root, RUNS, id), at, at);
  }
}

test("runs --prune keeps the newest scenario run although an older folder has changed", async () => {
  await using dir = await tempDir();
  const files = { "schedule.json": '{"v":1}', "verdict.json": "{}" };
  keep(dir.path, { newer: files, older: files });
  utimesSync(join(dir.path, RUNS, "older/schedule.json"), 1, 1);
  utimesSync(join(dir.path, RUNS, "newer"), 2, 2);
  writeFileSync(join(dir.path, RUNS, "older/stale.txt"), "");
  await run(["runs", "--prune", "-n", "1"], { cwd: dir.path });
  assert.deepEqual(readdirSync(join(dir.path, RUNS)), ["newer"]);
});

test("runs --prune counts scenario and cluster runs separately, and keeps user files without --downloads", async () => {
  await using dir = await tempDir();
  const common = "Every peer has this file.\n";
  keep(dir.path, {
    new: { "logs/peer-1.log": "{}" },
    used: { "logs/peer-1.log": "{}" },
    plain: { "logs/peer-1.log": "{}", machine: "{}", "shared/peer-1/common.txt": common },
    beside: { "logs/peer-1.log": "{}", ".DS_Store": "", "notes/thesis.txt": "mine" },
    theirs: { "shared/thesis.txt": "mine" },
    crashed: { "logs/ada-1.log": "{}", network: "{}", "state/ada-1/votes": "1" },
    full: { "downloads/peer-2/a/film.mkv": "film", "downloads/peer-2/common.txt": common },
    last: { "schedule.json": "{}", "verdict.json": "{}" },
    older: {
      "schedule.json": "{}",
      "verdict.json": '{"file":"x/crash.yaml"}',
      "crash.yaml": "copy",
      "why.txt": "mine",
    },
    oldest: {
      "schedule.json": "{}",
      "verdict.json.new": "{",
      "summary.json.17.new": "",
    },
  });
  using _lock = lockRun(join(dir.path, RUNS, "used"));
  utimesSync(join(dir.path, RUNS, "used"), 1, 1);
  const prune = (...argv: string[]) => run(["runs", "--prune", ...argv], { cwd: dir.path });
  const { code, stdout } = await prune("-n", "1");
  assert.equal(code, 0);
  const [removed, ...kept] = stdout.trimEnd().split("\n");
  assert.match(removed!, /^removed 2 runs, /);
  assert.deepEqual(
    kept,
    ["older", "beside", "theirs", "full"]
      .map((id) => `kept downloaded or added files in ${join(RUNS, id)}`),
  );
  const left = (id = ""): string[] => readdirSync(join(dir.path, RUNS, id)).sort();
  assert.deepEqual(left(), ["beside", "crashed", "full", "last", "new", "older", "theirs", "used"]);
  assert.deepEqual([left("beside"), left("older")], [["notes"], ["why.txt"]]);
  assert.deepEqual(readdirSync(join(dir.path, RUNS, "full/downloads/peer-2")), ["a"]);
  await prune("-n", "1", "--downloads");
  assert.deepEqual(readdirSync(join(dir.path, RUNS)).sort(), ["crashed", "last", "new", "used"]);
});

test("runs --prune deletes only the files that troupe wrote", async () => {
  await using dir = await tempDir();
  const added = [
    "downloads/peer-2/.troupe/deleted/2026-03-14/draft.txt",
    "labels.json",
    "logs/notes.txt",
    "plot.js",
    "runs/1/plot.py",
    "runs/table.csv",
    "shared/peer-1/.troupeignore",
    "variant.yaml",
  ];
  const generated = [
    "crash.yaml",
    "downloads/.troupe-lock",
    "downloads/peer-2/.troupe/came",
    "logs/peer-1.log",
    "runs/1/events.ndjson",
    "runs/1/logs/peer-1.log",
    "runs/1/shared/peer-1/large.bin",
    "runs/1/state/peer-1/election",
    "schedule.json",
    "smallest.yaml",
  ];
  const files = Object.fromEntries([...added, ...generated].map((name) => [name, "text"]));
  keep(dir.path, { old: { ...files, "verdict.json": '{"file":"crash.yaml"}' } });
  await run(["runs", "--prune", "-n", "0"], { cwd: dir.path });
  const left = Object.keys(files).filter((name) => existsSync(join(dir.path, RUNS, "old", name)));
  assert.deepEqual(left, added);
});

test("runs --prune keeps active scenario runs and clusters in another container, regardless of age", async () => {
  await using dir = await tempDir();
  const [schedule, lock] = ["{}", "1\nelsewhere pid:[1]\n"];
  keep(dir.path, {
    over: { "schedule.json": schedule, "verdict.json": "{}" },
    simulated: { "schedule.json": schedule, "results.ndjson": "{}" },
    live: { "schedule.json": schedule, "runs/1/lock": lock },
    dead: { "schedule.json": schedule },
    elsewhere: { "state/peer-1/election": "{}" },
  });
  await using _owner = await foreignOwner(join(dir.path, RUNS, "elsewhere", "lock"));
  const { stdout } = await run(["runs", "--prune", "-n", "0"], { cwd: dir.path });
  assert.match(stdout, /^removed 2 runs, /);
  assert.deepEqual(readdirSync(join(dir.path, RUNS)).sort(), ["elsewhere", "live", "simulated"]);
});

test("the .troupe folder gets a .gitignore, and an edited .gitignore is preserved", async () => {
  await using dir = await tempDir();
  const list = join(dir.path, ".troupe", ".gitignore");
  mkdirSync(join(dir.path, RUNS, "one"), { recursive: true });
  hideFromGit(join(dir.path, RUNS, "one"));
  assert.equal(readFileSync(list, "utf8"), "*\n");
  writeFileSync(list, "runs\n");
  hideFromGit(join(dir.path, RUNS, "one"));
  assert.equal(readFileSync(list, "utf8"), "runs\n");
  hideFromGit(join(dir.path, "elsewhere", "one"));
  assert.ok(!existsSync(join(dir.path, "elsewhere")));
});
