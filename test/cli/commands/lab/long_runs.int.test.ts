import assert from "node:assert/strict";
import { appendFile, readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { estimateTraceBytes } from "../../../../src/cli/lab/trace_warning.ts";
import { runSchedule } from "../../../../src/lab.ts";
import { findRun, runAndSave, RunFolderWriter } from "../../../../src/lab/run_folder/mod.ts";
import { scheduleOf } from "../../../lab/run/support.ts";
import { eventually } from "../../../support/eventually.ts";
import { tempDir } from "../../../support/temp_dir.ts";
import { run } from "../../fake_io.ts";

test("a trace reaches the disk before its run ends, and has about the estimated size", async () => {
  await using dir = await tempDir();
  const [schedule, time] = [scheduleOf({}), new Date()];
  await using writer = RunFolderWriter.create(dir.path, schedule, { now: time });
  const path = join(writer.runPath("1"), "events.ndjson");
  const writtenShare = (): Promise<number> =>
    stat(path).then(({ size }) => size / estimateTraceBytes(schedule), () => 0);
  await runAndSave(schedule, {
    writer,
    seeds: ["1"],
    mode: "sim",
    time,
    async run(options) {
      const result = await runSchedule(schedule, options);
      await eventually("most of the trace", async () => await writtenShare() > 0.8);
      return { result, schedule };
    },
  });
  assert.ok(await writtenShare() < 1.2);
});

test("troupe export streams a trace unchanged, and keeps the old file if the trace is corrupt", async () => {
  await using dir = await tempDir();
  const troupe = (line: string) => run(line.split(" "), { cwd: dir.path });
  await dir.write("x.yaml", "scenario: x\nuntil: 2s\n");
  await troupe("run x.yaml");
  const path = join((await findRun(dir.path, "latest")).path, "runs/1/events.ndjson");
  // Characters of three bytes straddle the boundaries between reads.
  const wide = { v: 1, seq: 0, t: 0, kind: "note", data: { text: "€".repeat(70_000) } };
  await appendFile(path, `${JSON.stringify(wide)}\n`);
  const trace = await readFile(path, "utf8");
  const { stdout } = await troupe("export --format ndjson -o out --json");
  assert.equal(JSON.parse(stdout).bytes, (await stat(path)).size);

  await appendFile(path, "{\n");
  const piped = await troupe("export --format ndjson");
  assert.ok(piped.stdout === trace, "the lines before the corrupt line are printed");
  assert.match(piped.stderr, /events\.ndjson:\d+ is corrupt/);
  assert.equal((await troupe("export --format ndjson -o out")).code, 2);
  assert.ok(await readFile(join(dir.path, "out"), "utf8") === trace);
  assert.deepEqual((await readdir(dir.path)).sort(), [".troupe", "out", "x.yaml"]);
});

test("troupe run warns if its traces will fill gigabytes", async () => {
  await using dir = await tempDir();
  await dir.write("x.yaml", "scenario: x\nuntil: 3h\n");
  const warningOf = async (flags: string): Promise<string> =>
    (await run(`run x.yaml --dry-run ${flags}`.split(" "), { cwd: dir.path })).stderr;
  assert.equal(await warningOf("--runs 10"), "");
  assert.match(await warningOf("--runs 10 --live"), /about 6\.4 GiB .* --no-trace/);
  assert.match(await warningOf("--matrix cluster.peers=4,5"), /about 1\.1 GiB/);
  assert.equal(await warningOf("--runs 10 --live --no-trace"), "");
});

test("troupe run --no-trace saves results that can be reported and replayed", async () => {
  await using dir = await tempDir();
  const troupe = (line: string) => run(line.split(" "), { cwd: dir.path });
  await dir.write("x.yaml", "scenario: x\nuntil: 200ms\n");
  for (const runs of [1, 2]) {
    assert.equal((await troupe(`run x.yaml --no-trace --runs ${runs}`)).code, 0);
    assert.deepEqual(await (await findRun(dir.path, "latest")).tracedSeeds(), []);
  }
  assert.equal((await troupe("report")).code, 0);
  assert.match((await troupe("replay")).stdout, /\nidentical to the original run/);
});
