// Limits the code that each entry point loads, which decides how long it takes to start. If a limit
// is exceeded, import the new code lazily, or adjust scripts/build/programs.mjs.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdir, readFile, symlink } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { ON_DENO } from "../docs/troupe.ts";
import { root } from "../root.ts";
import { type TempDir, tempDir } from "./temp_dir.ts";

/** Prints the length of each script of the main thread, other than those of Node, at its exit. */
const REPORTER = `
if (require("node:worker_threads").isMainThread) process.on("exit", () => {
  const session = new (require("node:inspector").Session)();
  const lengths = [];
  session.connect();
  session.on("Debugger.scriptParsed", ({ params: { url, length } }) => {
    if (url.startsWith("file:") && !/(reporter\\.cjs|program\\.mjs)$/.test(url)) lengths.push(length);
  });
  session.post("Debugger.enable");
  require("node:fs").writeFileSync("lengths.json", JSON.stringify(lengths));
});`;

const SYSTEM = "await (await troupe.createSystem()).shutdown();";
const KEYS = `const system = await troupe.createSystem();
const counters = troupe.keyed({ name: "counter", start: troupe.actor(() => ({})) });
await system.spawn(troupe.supervisor({}, [counters]));
await system.shutdown();`;
const CLUSTER = 'await (await troupe.createCluster({ peers: 1, folder: "run" })).close();';
const SCENARIO = join(root(), "examples/scenarios/tracker_crash.yaml");

interface Limit {
  readonly files: number;
  readonly megabytes: number;
}

const PROGRAMS: readonly (Limit & { title: string; from: string; code?: string })[] = [
  { title: "the import", from: "troupe/actor", files: 9, megabytes: 1 },
  { title: "a system", from: "troupe/actor", code: SYSTEM, files: 13, megabytes: 1.2 },
  { title: "a keyed() child", from: "troupe/actor", code: KEYS, files: 25, megabytes: 1.7 },
  { title: "a system", from: "troupe", code: SYSTEM, files: 22, megabytes: 1.7 },
  { title: "a cluster", from: "troupe", code: CLUSTER, files: 36, megabytes: 2.2 },
  { title: "the import", from: "troupe/testing", files: 19, megabytes: 2 },
  { title: "the import", from: "troupe/lab", files: 63, megabytes: 3 },
];

const COMMANDS: readonly (Limit & { args: readonly string[]; exitCode?: number })[] = [
  { args: ["--help"], files: 2, megabytes: 0.7 },
  { args: ["status"], exitCode: 1, files: 2, megabytes: 0.7 },
  { args: ["down"], exitCode: 1, files: 2, megabytes: 0.7 },
  { args: ["help"], files: 16, megabytes: 0.3 },
  { args: ["demo", "--help"], files: 46, megabytes: 0.8 },
  { args: ["up", "--help"], files: 89, megabytes: 2.7 },
  { args: ["runs"], files: 42, megabytes: 0.8 },
  { args: ["check", SCENARIO], files: 46, megabytes: 2.1 },
  { args: ["report", "--help"], files: 47, megabytes: 2.4 },
  { args: ["run", SCENARIO, "--sim", "--runs", "1"], files: 102, megabytes: 4 },
];

const skip = ON_DENO && "Deno takes the sources";

for (const { title, from, code = "", ...limit } of PROGRAMS) {
  test(`${title} from ${from} loads at most ${describeLimit(limit)}`, { skip }, async () => {
    await using dir = await tempDir();
    await mkdir(join(dir.path, "node_modules"));
    await symlink(root(), join(dir.path, "node_modules", "troupe"), "junction");
    await dir.write("program.mjs", `import * as troupe from "${from}";\n${code}`);
    await assertLoadsAtMost(limit, dir, ["program.mjs"]);
  });
}

for (const { args, exitCode, ...limit } of COMMANDS) {
  test(`troupe ${args[0]} loads at most ${describeLimit(limit)}`, { skip }, async () => {
    await using dir = await tempDir();
    await assertLoadsAtMost(limit, dir, [join(root(), "dist/src/cli/main.js"), ...args], exitCode);
  });
}

function describeLimit({ files, megabytes }: Limit): string {
  return `${files} files and ${megabytes} MB`;
}

async function assertLoadsAtMost(limit: Limit, dir: TempDir, args: string[], exitCode = 0) {
  const reporter = await dir.write("reporter.cjs", REPORTER);
  // The private runtime folder hides the clusters of other tests.
  const env = { ...process.env, XDG_RUNTIME_DIR: dir.path, NODE_OPTIONS: "" };
  const options = { cwd: dir.path, env, encoding: "utf8", timeout: 60_000 } as const;
  const { status, stderr } = spawnSync(process.execPath, ["-r", reporter, ...args], options);
  assert.equal(status, exitCode, stderr);
  const lengths: number[] = JSON.parse(await readFile(join(dir.path, "lengths.json"), "utf8"));
  const loaded = { files: lengths.length, megabytes: lengths.reduce((a, b) => a + b) / 1e6 };
  const isWithin = loaded.files <= limit.files && loaded.megabytes <= limit.megabytes;
  assert.ok(isWithin, `loaded ${describeLimit(loaded)}`);
}
