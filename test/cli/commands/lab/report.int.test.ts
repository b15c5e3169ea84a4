import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { readFile, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { test } from "node:test";
import { TraceFile } from "../../../../src/lab/run/trace_file.ts";
import { RunFolderWriter } from "../../../../src/lab/run_folder/mod.ts";
import { markSuperseded } from "../../../../src/lab/run_folder/superseded.ts";
import { LINES, sampleInput } from "../../../lab/report/sample.ts";
import { tempDir } from "../../../support/temp_dir.ts";
import { run } from "../../fake_io.ts";

/** A run that is kept below `root`. */
async function keep(root: string): Promise<RunFolderWriter> {
  const { schedule, results } = sampleInput(2);
  const writer = RunFolderWriter.create(root, schedule, { now: new Date() });
  for (const result of results) writer.result(result);
  const events = new TraceFile(writer.tracePath("42"));
  for (const line of LINES) events.write(line);
  await events.close();
  const check = { check: "failover.p99 < 100", verdict: "fail", message: "too slow" } as const;
  writer.finish({
    v: 1,
    name: schedule.name,
    verdict: "fail",
    mode: "sim",
    time: new Date(0).toISOString(),
    seeds: ["42", "43"],
    thresholds: [check],
    replay: `troupe replay ${writer.id} --seed 42`,
  }, undefined);
  await writer[Symbol.asyncDispose]();
  return writer;
}

test("troupe report writes one file with the overall verdict into the newest run's folder", async () => {
  await using dir = await tempDir();
  const { path } = await keep(dir.path);
  const { code, stdout, stderr } = await run(["report"], { cwd: dir.path });
  assert.deepEqual([code, stderr], [0, ""]);
  assert.equal(stdout.trim(), join(path, "report.html"));
  const page = await readFile(stdout.trim(), "utf8");
  assert.match(page, /class="verdict fail"/);
  assert.match(page, /failover\.p99 &lt; 100/);
  assert.match(page, /troupe replay \S+ --seed 42/);
});

test("troupe report --open opens the report, or says that no browser was found", async () => {
  await using dir = await tempDir();
  const { path } = await keep(dir.path);
  const opened: string[] = [];
  await run(["report", "--open"], { cwd: dir.path, opened });
  assert.deepEqual(opened, [join(path, "report.html")]);
  const { code, stderr } = await run(["report", "--open"], { cwd: dir.path });
  assert.deepEqual([code, stderr], [0, "no browser was found to open the report\n"]);
});

test("troupe report respects --out and --title", async () => {
  await using dir = await tempDir();
  await keep(dir.path);
  const argv = ["report", "latest", "-o", "here.html", "--title", "A <title>", "--json"];
  const { code, stdout } = await run(argv, { cwd: dir.path });
  assert.equal(code, 0);
  const said = JSON.parse(stdout);
  const page = await readFile(join(dir.path, "here.html"), "utf8");
  assert.deepEqual([said.report, said.bytes], [join(dir.path, "here.html"), page.length]);
  assert.match(page, /<h1>A &lt;title&gt;<\/h1>/);
});

test("a report contains the rerun command with all seeds and --set options", async () => {
  await using dir = await tempDir();
  const cwd = dir.path;
  await writeFile(join(cwd, "a crash.yaml"), "scenario: a crash\nuntil: 100ms\n");
  const line = "run 'a crash.yaml' --sim --seed 3 --runs 2 --set cluster.peers=3";
  const words = ["run", "a crash.yaml", ...line.split(" ").slice(3), "--jobs", "2"];
  assert.equal((await run(words, { cwd })).code, 0);
  const { stdout } = await run(["report"], { cwd });
  const page = await readFile(stdout.trim(), "utf8");
  assert.ok(page.replaceAll("&#39;", "'").includes(`troupe ${line}`), page.slice(0, 200));
});

test("a matrix report has a command for all settings, and names its settings and scale", async () => {
  await using dir = await tempDir();
  const cwd = dir.path;
  await dir.write(
    "s.yaml",
    "scenario: s\nfaults: [{ at: 0s, do: resign, who: tracker, id: r }]\nuntil: 400ms\n",
  );
  const line =
    "run s.yaml --seed 3 --runs 2 --matrix faults.0.at=1ms,100ms --matrix cluster.peers=3,4";
  await run([...line.split(" "), "--jobs", "1"], { cwd });
  const page = await readFile((await run(["report"], { cwd })).stdout.trim(), "utf8");
  assert.ok(page.replaceAll("&#39;", "").includes(`troupe ${line}<`));
  assert.match(page, />Time of the resign fault, log scale</);
  assert.match(page, /Distribution of failover time \(Number of peers: 3\)/);
});

test("troupe report names the missing folder of --out", async () => {
  await using dir = await tempDir();
  await keep(dir.path);
  const { code, stderr } = await run(["report", "-o", "no/such/x.html"], { cwd: dir.path });
  assert.equal(code, 2);
  assert.match(stderr, /Cannot write the report: the folder .*such does not exist/);
});

for (const flag of ["--sim", "--no-trace"]) {
  test(`the report of a policy run with ${flag} has the code that ran, and no absolute path`, async () => {
    await using dir = await tempDir();
    const cwd = dir.path;
    await dir.write("rules.mjs", "export default () => ({ supports: () => true }); // first draft");
    const file = await dir.write(
      "s.yaml",
      "scenario: s\ncluster: { peers: 2, policy: ./rules.mjs }\nuntil: 100ms\n",
    );
    assert.equal((await run(["run", file, flag], { cwd })).code, 0);
    await dir.write("rules.mjs", "// second draft");
    const { code, stdout, stderr } = await run(["report"], { cwd });
    assert.deepEqual([code, stderr], [0, ""]);
    const page = await readFile(stdout.trim(), "utf8");
    assert.ok(page.includes("first draft") && page.includes("troupe run s.yaml"));
    const packed = page.match(/(?<=[>"])H4sI[\w+/=]+/g) ?? [];
    const texts = [
      page,
      ...packed.map((text) => gunzipSync(Buffer.from(text, "base64")).toString()),
    ];
    assert.ok(texts.every((text) => !text.includes(basename(cwd))));
  });
}

test("troupe report exits with code 2 and names a run that does not exist", async () => {
  await using dir = await tempDir();
  const { code, stderr } = await run(["report", "nowhere"], { cwd: dir.path });
  assert.equal(code, 2);
  assert.match(stderr, /nowhere/);
});

test("troupe report builds a report from the logs of a manually run cluster", async () => {
  await using dir = await tempDir();
  type Line = Readonly<Record<string, unknown>> & { readonly atMs: number };
  const log = (lines: readonly Line[], startedAt = Date.UTC(2026, 11, 20)) =>
    lines.map((line) => {
      const time = new Date(startedAt + line.atMs).toISOString();
      return JSON.stringify({ v: 1, time, ...line });
    }).join("\n");
  const cut = { atMs: 300, kind: "fault.partition", id: 2, peers: ["peer-1", "peer-2"] };
  const folder = ".troupe/runs/1220-100000-up-1";
  const again = [
    { atMs: 5, kind: "peer.up", peer: "peer-1" },
    { atMs: 95.5, kind: "election.win", peer: "peer-1", epoch: 2 },
  ];
  const one = [
    // The next cluster that used the folder: its clock begins anew.
    log(again, Date.UTC(2026, 11, 20, 0, 0, 3)),
    log([
      { atMs: 10, kind: "peer.up", peer: "peer-1" },
      { atMs: 90, kind: "election.win", peer: "peer-1", epoch: 1 },
      { atMs: 200, kind: "fault.crash", id: 1, peers: ["peer-1"], peer: "peer-1", how: "exit" },
      { atMs: 201, kind: "peer.down", peer: "peer-1" },
      cut,
    ]),
  ];
  await dir.write(`${folder}/logs/peer-1.log`, one.join("\n"));
  // The last line of a process that was killed may be cut short.
  const two = `${log([{ atMs: 12, kind: "peer.up", peer: "peer-2" }, cut])}\n{"v":1,"at`;
  const path = await dir.write(`${folder}/logs/peer-2.log`, two);
  const { code, stdout, stderr } = await run(["report"], { cwd: dir.path });
  assert.deepEqual([code, stderr], [0, ""]);
  assert.equal(stdout.trim(), join(path, "../../report.html"));
  const text = (await readFile(stdout.trim(), "utf8")).replace(/<[^>]+>/g, " ");
  assert.match(text, /2 peers on real threads, controlled manually/);
  assert.match(text, /1\s+peer-1\s+0\.090 s\s+0\.201 s/);
  assert.match(text, /2\s+peer-1\s+3\.09[56] s/);
});

test("troupe report and troupe play do not overwrite a file that is not a page", async () => {
  await using dir = await tempDir();
  await keep(dir.path);
  await dir.write("scenario.yaml", "scenario: mine\n");
  for (const command of ["report", "play"]) {
    const { code, stderr } = await run([command, "-o", "scenario.yaml"], { cwd: dir.path });
    assert.equal(code, 2);
    assert.match(stderr, /scenario\.yaml exists, and is not an \.html file/);
  }
  assert.equal(await readFile(join(dir.path, "scenario.yaml"), "utf8"), "scenario: mine\n");
});

test("troupe report replaces its earlier page, whatever its name", async () => {
  await using dir = await tempDir();
  await keep(dir.path);
  for (const title of ["Monday", "Tuesday"]) {
    await run(["report", "-o", "page", "--title", title], { cwd: dir.path });
    assert.match(await readFile(join(dir.path, "page"), "utf8"), new RegExp(title));
  }
});

test("troupe report latest says that a later fuzz found no failure", async () => {
  await using dir = await tempDir();
  await keep(dir.path);
  await markSuperseded(dir.path, undefined);
  const { stdout, stderr } = await run(["report", "latest"], { cwd: dir.path });
  for (const text of [stderr, await readFile(stdout.trim(), "utf8")]) {
    assert.ok(text.includes("A later troupe fuzz found no failure."));
  }
});

test("troupe report does not call a run stopped while it is still running", async () => {
  await using dir = await tempDir();
  const { schedule, results } = sampleInput(2);
  await using writer = RunFolderWriter.create(dir.path, schedule, { now: new Date() });
  assert.match((await run(["report"], { cwd: dir.path })).stderr, /still running/);
  writer.result(results[0]!);
  const { stdout } = await run(["report"], { cwd: dir.path });
  assert.ok((await readFile(stdout.trim(), "utf8")).includes("still running after 1 run"));
});
