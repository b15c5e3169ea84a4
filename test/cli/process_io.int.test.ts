import assert from "node:assert/strict";
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, open, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { promisify } from "node:util";
import { processIo } from "../../src/cli/process_io.ts";
import { tempDir } from "../support/temp_dir.ts";
import { ON_DENO, PROGRAM } from "../docs/troupe.ts";
import { createSandbox, typeLine } from "../docs/shell.ts";

test("a deleted working directory fails only the commands that need it", {
  skip: process.platform === "win32"
    ? "Windows does not remove the current directory of a process"
    : ON_DENO && "Deno itself starts nowhere but in a folder",
}, async () => {
  await using dir = await tempDir();
  const sandbox = await createSandbox(dir.path);
  const gone = "mkdir gone && cd gone && rmdir ../gone";
  const { code, output } = await typeLine(`${gone} && troupe up`, sandbox);
  assert.equal(code, 2);
  // The shell that starts it may have a word to say, too.
  assert.match(
    output,
    /(^|\n)error: The current directory no longer exists\n {2}Change .*: cd ~\n$/,
  );
  for (const idle of ["ps", "fuzz --seed 1 --runs 1 --jobs 1"]) {
    const { code, output } = await typeLine(`${gone} && troupe ${idle}`, sandbox);
    assert.equal(code, 0, output);
  }
});

test("a signal terminates a long export immediately and leaves no partial file", {
  skip: process.platform === "win32" && "Windows has neither FIFOs nor SIGTERM",
}, async () => {
  await using dir = await tempDir();
  await writeFile(join(dir.path, "schedule.json"), '{"v":1}');
  const results = join(dir.path, "results.ndjson");
  execFileSync("mkfifo", [results]);
  const [program, ...words] = PROGRAM;
  const argv = [...words, "export", dir.path, "--out", join(dir.path, "out.csv")];
  const child = spawn(program!, argv, { stdio: "ignore", timeout: 60_000, killSignal: "SIGKILL" });
  // Opened as soon as it reads there, which never ends.
  await using _open = await open(results, "w");
  child.kill("SIGTERM");
  assert.deepEqual(await once(child, "exit"), [null, "SIGTERM"]);
  assert.deepEqual(await readdir(dir.path), ["results.ndjson", "schedule.json"]);
});

test("a signal during the export of a trace removes the temporary file", {
  skip: process.platform === "win32" && "Windows has neither FIFOs nor SIGTERM",
}, async () => {
  await using dir = await tempDir();
  await writeFile(join(dir.path, "schedule.json"), '{"v":1}');
  await mkdir(join(dir.path, "runs/1"), { recursive: true });
  const trace = join(dir.path, "runs/1/events.ndjson");
  execFileSync("mkfifo", [trace]);
  const [program, ...words] = PROGRAM;
  const argv = [...words, "export", dir.path, "--format", "ndjson", "-o", join(dir.path, "out")];
  const child = spawn(program!, argv, { stdio: "ignore", timeout: 60_000, killSignal: "SIGKILL" });
  const exit = once(child, "exit");
  await using pipe = await open(trace, "w");
  child.kill("SIGTERM");
  await assert.rejects(async () => {
    for (;;) await pipe.write('{"v":1}\n'.repeat(500));
  });
  const [code, signal] = await exit;
  // Deno reports the signal of `kill()` instead of the exit code.
  assert.ok(code === 143 || signal === "SIGTERM");
  assert.deepEqual((await readdir(dir.path)).sort(), ["runs", "schedule.json"]);
});

test("exec() returns when the program exits, although its child keeps stderr open", {
  skip: process.platform === "win32" && "the test starts its programs with sh",
}, async () => {
  await using dir = await tempDir();
  const pidFile = join(dir.path, "pid");
  const script = 'sleep 600 & echo $! >"$0"; echo denied >&2; exit "$1"';
  for (const code of [0, 3]) {
    const result = await processIo().exec("sh", ["-c", script, pidFile, `${code}`], false);
    process.kill(Number(await readFile(pidFile, "utf8")));
    assert.equal(result.code, code);
    if (code !== 0) assert.equal(result.stderr, "denied\n");
  }
});

test("many runs stay on the main thread if Node does not permit workers", {
  skip: "deno" in process.versions && "it needs Node's permission model",
}, async () => {
  await using dir = await tempDir();
  await writeFile(join(dir.path, "x.yaml"), "scenario: idle\ncluster: { peers: 1 }\nuntil: 1s\n");
  const [program, ...words] = PROGRAM;
  const flags = ["--permission", "--allow-fs-read=*", "--allow-fs-write=*"];
  const argv = [...flags, ...words, "run", "x.yaml", "--runs", "100", "--json"];
  const { stdout } = await promisify(execFile)(program!, argv, { cwd: dir.path });
  assert.equal(JSON.parse(stdout).verdict, "pass");
});
