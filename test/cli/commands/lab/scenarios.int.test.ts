import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { TraceLine } from "../../../../src/lab.ts";
import { findRun, listRuns } from "../../../../src/lab/run_folder/mod.ts";
import { moduleUrl } from "../../../../src/actors/runtime/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { tempDir } from "../../../support/temp_dir.ts";
import { run } from "../../fake_io.ts";

const CRASH = `scenario: a crash
cluster: { peers: 3 }
faults:
  - { at: 500ms, do: crash, who: tracker }
expect:
  always: [one-winner-per-epoch]
  eventually: { agreed: 2s }
  stats: { failover.p90: "< 900ms" }
until: 2s
`;

/** A folder with scenario files in it. */
async function folderWith(
  files: Readonly<Record<string, string>>,
): Promise<AsyncDisposable & { readonly path: string }> {
  const dir = await tempDir();
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(join(dir.path, name, ".."), { recursive: true });
    writeFileSync(join(dir.path, name), text);
  }
  return dir;
}

test("troupe run prints the summary of a passing scenario and saves the run", async () => {
  await using dir = await folderWith({ "x.yaml": CRASH });
  const { code, stdout, stderr } = await run(["run", "x.yaml", "--runs", "5"], { cwd: dir.path });
  assert.deepEqual([code, stderr], [0, ""], stdout);
  assert.match(stdout, /^a crash {3}5 runs sim {3}3 peers {3}protocol troupe {3}seed 1\.\.5\n/);
  assert.match(stdout, /ok {4}one-winner-per-epoch +5 of 5\n/);
  assert.match(
    stdout,
    /ok {4}failover\.p90 < 900ms +failover\.p90 is \d+(\.\d)? ms \(5 samples from 5 runs\)\n/,
  );
  assert.match(stdout, /FAILOVER {3}n 5 {3}mean \d+ ms/);
  assert.doesNotMatch(stdout, /replay/);
  const folder = await findRun(dir.path, "latest");
  assert.equal((await folder.results()).length, 5);
  assert.equal((await folder.verdict())?.verdict, "pass");
  assert.equal(readFileSync(join(folder.path, "x.yaml"), "utf8"), CRASH);
  const [seed] = await folder.tracedSeeds();
  const lines: TraceLine[] = [];
  for await (const line of folder.events(seed!)) lines.push(line);
  const win = lines.filter(({ kind }) => kind === "election.win").at(-1);
  assert.ok(lines.some(({ seq }) => seq === win?.cause), "the win has a cause in the trace");
});

test("a scenario file may have the same name as a file in the run folder", async () => {
  const names = ["schedule.json", "summary.json"];
  await using dir = await folderWith(Object.fromEntries(names.map((name) => [name, CRASH])));
  const cwd = dir.path;
  for (const name of names) assert.equal((await run(["run", name], { cwd })).code, 0, name);
  const { code, stdout, stderr } = await run(["runs"], { cwd });
  assert.equal(code, 0, stderr);
  assert.equal(stdout.match(/ok +sim +1 +a crash/g)?.length, 2, stdout);
  for (const [i, name] of names.toReversed().entries()) {
    const folder = await findRun(cwd, `latest~${i}`);
    assert.equal((await folder.schedule()).name, "a crash");
    assert.equal((await folder.summary())?.runs.all, 1);
    assert.equal(readFileSync(join(folder.path, `scenario-${name}`), "utf8"), CRASH);
  }
});

test("--jobs does not change the results of a matrix, or their order", async () => {
  const resultsWith = async (jobs: string): Promise<unknown[]> => {
    await using dir = await folderWith({ "x.yaml": CRASH });
    const options = ["--runs", "5", "--matrix", "cluster.peers=3,4", "--jobs", jobs];
    await run(["run", "x.yaml", ...options], { cwd: dir.path });
    const results = await Promise.all((await listRuns(dir.path)).map((one) => one.results()));
    return results.flat().map((result) => ({ ...result, tookMs: 0 }));
  };
  const sequential = await resultsWith("1");
  assert.equal(sequential.length, 10);
  assert.deepEqual(await resultsWith("2"), sequential);
});

test("a failing scenario exits with code 1 and prints exactly one replay command", async () => {
  const text = CRASH.replace("< 900ms", "< 1ms");
  await using dir = await folderWith({ "x.yaml": text });
  const { code, stdout } = await run(["run", "x.yaml", "--seed", "7"], { cwd: dir.path });
  assert.equal(code, 1);
  const commands = [...stdout.matchAll(/troupe replay \S+ --seed \d+/g)].map(([line]) => line);
  assert.equal(commands.length, 1);
  const again = await run(commands[0]!.split(" ").slice(1), { cwd: dir.path });
  assert.equal(again.code, 1);
  assert.match(again.stdout, /0\.500s +crash peer-\d/);
  assert.match(again.stdout, /FAIL {2}failover\.p90 < 1ms: failover\.p90 is \d+/);
  assert.match(again.stdout, /identical to the original run, event for event\n$/);
});

test("replay keeps the verdict of a threshold that only the combined runs satisfy", async () => {
  const text = CRASH.replace('failover.p90: "< 900ms"', 'failover.n: ">= 2"');
  await using dir = await folderWith({ "x.yaml": text });
  const cwd = dir.path;
  const { code } = await run(["run", "x.yaml", "--runs", "2"], { cwd });
  const again = await run(["replay"], { cwd });
  assert.deepEqual([code, again.code], [0, 0], again.stdout);
});

test("replay ignores the wording of a saved fault error", async () => {
  await using dir = await folderWith({ "x.yaml": CRASH.replace("who: tracker", "who: candidate") });
  const cwd = dir.path;
  await run(["run", "x.yaml"], { cwd });
  const path = join((await findRun(cwd, "latest")).path, "results.ndjson");
  const saved = JSON.parse(readFileSync(path, "utf8"));
  assert.equal(typeof saved.fired[0].failed, "string");
  saved.fired[0].failed = "the wording of another version";
  writeFileSync(path, `${JSON.stringify(saved)}\n`);
  const again = await run(["replay"], { cwd });
  assert.match(again.stdout, /^identical to the original run/m, again.stderr);
});

test("the printed replay command works for a run saved with --out", async () => {
  await using dir = await folderWith({ "x.yaml": CRASH.replace("< 900ms", "< 1ms") });
  const cwd = dir.path;
  const { stdout } = await run(["run", "x.yaml", "--out", "kept"], { cwd });
  const [, line = ""] = /troupe (replay .+)/.exec(stdout) ?? [];
  const again = await run(line.split(" "), { cwd });
  assert.match(again.stdout, /identical to the original run, event for event\n$/, again.stderr);
});

test("a fault that never fires makes the run inconclusive, with exit code 3", async () => {
  const text = CRASH.replace("at: 500ms", "when: { event: win, nth: 9 }");
  await using dir = await folderWith({ "x.yaml": text });
  const { code, stdout } = await run(["run", "x.yaml"], { cwd: dir.path });
  assert.equal(code, 3);
  assert.match(
    stdout,
    /inconclusive {2}faults-fired +0 of 1 {2}f1 \(crash\) never fired: fewer than 9 win events/,
  );
});

test("an invalid scenario is reported with its line and a caret, exits with code 2 and does not run", async () => {
  await using dir = await folderWith({ "x.yaml": CRASH.replace("tracker", "traker") });
  for (const command of ["run", "check"]) {
    const { code, stdout, stderr } = await run([command, "x.yaml"], { cwd: dir.path });
    assert.equal(code, 2);
    assert.match(
      stdout + stderr,
      /x\.yaml:4:34 {2}faults\[0\]\.who is "traker" - did you mean "tracker"\?\n +4 \|.*\n +\| +\^{6}\n1 problem\./,
    );
  }
  assert.deepEqual(await listRuns(dir.path), []);
});

test("run and check warn of downloads that cannot fit in memory, and accept the scenario", async () => {
  await using dir = await folderWith({
    "x.yaml": `scenario: too large
work:
  - { at: every 1s, do: add-file, who: all, size: 1GiB }
  - { at: every 1s, do: download, who: all }
until: 10000s
`,
  });
  for (const words of [["run", "x.yaml", "--dry-run"], ["check", "x.yaml"]]) {
    const { code, stdout, stderr } = await run(words, { cwd: dir.path });
    assert.equal(code, 0);
    assert.match(
      stdout + stderr,
      /^x\.yaml {2}warning: each run needs about .* of memory .* Download fewer/m,
    );
  }
});

test("check reports the problems of all files at once, including a missing file", async () => {
  await using dir = await folderWith({
    "a.yaml": CRASH.replace("tracker", "traker"),
    "b.yaml": CRASH.replace("2s }", "soon }"),
    "c.scenario.js": "export default 5;",
  });
  const words = ["check", "gone.yaml", "a.yaml", "b.yaml", "c.scenario.js"];
  const { code, stdout } = await run(words, { cwd: dir.path });
  assert.equal(code, 2);
  assert.match(stdout, /^gone\.yaml {2}File or folder .* not found\na\.yaml:4:34 .*"traker"/);
  assert.match(
    stdout,
    /\nb\.yaml:7:25 .*\n(.*\n){2}c\.scenario\.js .* not a scenario .*\n4 problems\./,
  );
});

test("--live rejects an unsupported fault by name before it runs", async () => {
  const text = CRASH.replace("do: crash", "do: clock, rate: 1.1, for: 1s")
    .replace("peers: 3", "peers: 1");
  await using dir = await folderWith({ "x.yaml": text });
  const { code, stderr } = await run(["run", "x.yaml", "--live"], { cwd: dir.path });
  assert.equal(code, 2);
  assert.match(stderr, /--live cannot run this scenario: f1 \(clock\): /);
});

test("troupe run searches folders, prints one line per scenario, and fails if any scenario fails", async () => {
  await using dir = await folderWith({
    "all/good.yaml": CRASH,
    "all/deep/bad.yaml": CRASH.replace("< 900ms", "< 1ms").replace("a crash", "too slow"),
    "all/notes.txt": "no scenario",
    // What an earlier run kept, and what belongs to others.
    "all/.troupe/runs/1128-105012/good.yaml": CRASH,
    "all/node_modules/other/scenario.yaml": CRASH,
  });
  const { code, stdout } = await run(["run", "all"], { cwd: dir.path });
  assert.equal(code, 1);
  assert.match(stdout, /^FAIL {2}too slow {3}1 run, .*\n +failover\.p90 < 1ms: failover\.p90 is/);
  assert.match(stdout, /\nok {4}a crash {3}1 run, /);
  assert.match(stdout, /1 of 2 scenarios passed, 1 failed, 0 inconclusive\n$/);
});

test("--matrix runs every combination, --set overrides values, and --dry-run only prints the plan", async () => {
  await using dir = await folderWith({ "x.yaml": CRASH });
  const matrix = ["--matrix", "cluster.peers=3,5", "--matrix", "cluster.profile=fast,turbo"];
  const dry = await run(["run", "x.yaml", "--dry-run", "--set", "until=3s", ...matrix], {
    cwd: dir.path,
  });
  assert.equal(dry.stdout.match(/^a crash peers=\d profile=\w+$/gm)?.length, 4);
  assert.match(dry.stdout, /f1 +at 500 ms: crash tracker/);
  assert.match(dry.stdout, /end +after 3\.00 s/);
  const { code, stdout } = await run(["run", "x.yaml", ...matrix, "--json"], { cwd: dir.path });
  assert.equal(code, 0);
  const names = stdout.trim().split("\n").map((line) => JSON.parse(line)).map(({ name }) => name);
  assert.deepEqual(names, [
    "a crash peers=3 profile=fast",
    "a crash peers=3 profile=turbo",
    "a crash peers=5 profile=fast",
    "a crash peers=5 profile=turbo",
  ]);
});

test("invalid --set and --matrix values are usage errors", async () => {
  await using dir = await folderWith({ "x.yaml": CRASH });
  const wrong = [
    [["--set", "cluster.peers=["], /^error: cluster\.peers is "\[", expected a valid value/],
    [["--set", "scenario.name=a"], /^error: scenario\.name is "a", expected a valid value/],
    [["--matrix", "until=1s", "--matrix", "until=2s"], /^error: --matrix until is given twice/],
  ] as const;
  for (const [argv, says] of wrong) {
    const { code, stderr } = await run(["run", "x.yaml", ...argv], { cwd: dir.path });
    assert.equal(code, 2);
    assert.match(stderr, says);
  }
});

test("saved runs can be listed, shown and selected by an ID prefix", async () => {
  await using dir = await folderWith({ "x.yaml": CRASH });
  const first = await run(["run", "x.yaml"], { cwd: dir.path });
  const [folder] = await listRuns(dir.path);
  const list = await run(["runs"], { cwd: dir.path });
  assert.match(
    list.stdout,
    /^RUN +VERDICT +MODE +RUNS +SCENARIO\n\S+-a-crash +ok +sim +1 +a crash\n/,
  );
  const shown = await run(["show", folder!.id.slice(0, 12)], { cwd: dir.path });
  assert.equal(shown.stdout, first.stdout);
  const none = await run(["show", "nothing"], { cwd: dir.path });
  assert.equal(none.code, 2);
  assert.match(none.stderr, /Run "nothing" not found\n {2}List the saved runs with troupe runs/);
});

test("a scenario with an expected failure passes if some run fails that check", async () => {
  const text = `scenario: votes that are given twice
cluster: { peers: 3, protocol: seed-literal, unsafe: true }
faults:
  - { at: 100ms, do: link, who: all, to: all, jitter: 30ms, reorder: 0.5 }
  - { at: every 100ms, do: campaign, who: all }
fails: one-winner-per-epoch
until: 3s
`;
  await using dir = await folderWith({ "x.yaml": text });
  const { code, stdout } = await run(["run", "x.yaml", "--runs", "5", "--json"], {
    cwd: dir.path,
  });
  assert.equal(code, 0, stdout);
  const { summary } = JSON.parse(stdout);
  const { firstFailure } = summary.checks[0];
  assert.equal(firstFailure.culprit, "I1");
  assert.match(firstFailure.message, /peer-\d and peer-\d both won epoch \d+/);
  const folder = await findRun(dir.path, "latest");
  const wins = new Set<string>();
  for await (const { seq, kind, peer } of folder.events(summary.worst)) {
    if (firstFailure.evidence.includes(seq) && kind === "election.win") wins.add(peer!);
  }
  assert.equal(wins.size, 2, "the evidence holds the wins of two peers");
});

test("the summary explains a verdict that no check accounts for", async () => {
  await using dir = await folderWith({
    "shows.yaml": `${CRASH}fails: one-winner-per-epoch\n`,
    "ends.yaml": CRASH.replace("< 900ms", "< 1ms").replace("agreed: 2s", "agreed: 0ms"),
  });
  const cwd = dir.path;
  const shows = await run(["run", "shows.yaml"], { cwd });
  assert.equal(shows.code, 3);
  assert.match(
    shows.stdout,
    /verdict {2}inconclusive {3}one-winner-per-epoch was expected to fail, but never did\n/,
  );
  const ends = await run(["run", "ends.yaml", "--runs", "3", "--bail"], { cwd });
  assert.match(ends.stdout, /verdict {2}FAIL {3}stopped after 1 of 3 runs\n/);
});

test("a scenario with an expected failure still fails if a threshold is missed", async () => {
  const text = `${CRASH.replace("< 900ms", "< 1ms")}fails: downloads\n`;
  await using dir = await folderWith({ "x.yaml": text });
  for (const runs of ["1", "2"]) {
    const { code, stdout } = await run(["run", "x.yaml", "--runs", runs], { cwd: dir.path });
    assert.equal(code, 1, stdout);
  }
});

test("a scenario written in code saves its cluster settings, so that its failure can be shrunk", async () => {
  const text = `import { scenario } from "${moduleUrl("../../../../src/lab.ts", import.meta.url)}";
export default scenario("a program", async (c) => {
  await c.start({ peers: 3, protocol: "seed-literal", unsafe: true });
  await c.link("*", "*", { jitter: 80, loss: 0.2, reordering: 0.5 });
  for (let i = 0; i < 8; i++) {
    await c.fault("campaign", { who: "all" });
    await c.sleep(400);
  }
  c.check("my own", false);
});
`;
  await using dir = await folderWith({ "x.scenario.js": text });
  const cwd = dir.path;
  const { code, stdout } = await run(["run", "x.scenario.js", "--runs", "5"], { cwd });
  assert.equal(code, 1);
  assert.match(stdout, /^a program {3}5 runs sim {3}3 peers {3}protocol seed-literal/);
  const own = await run(["shrink", "--check", "my own"], { cwd });
  assert.match(own.stderr, /"my own" is an assertion in the scenario's code/);
  const small = await run(["shrink", "--within", "500ms"], { cwd });
  assert.match(small.stdout, /^9 faults -> \d .* \(I\d\) fails/, small.stderr);
});

test("troupe schema prints a JSON Schema", async () => {
  const { code, stdout } = await run(["schema"]);
  assert.equal(code, 0);
  const schema = JSON.parse(stdout);
  assert.equal(schema.type, "object");
  assert.ok("faults" in schema.properties);
});

test("an interrupted run saves its partial results as inconclusive and exits with code 130", async () => {
  await using dir = await folderWith({ "x.yaml": CRASH });
  let stop: ((stop: "SIGINT") => void) | undefined;
  const running = run(["run", "x.yaml", "--runs", "100000"], {
    cwd: dir.path,
    stopper: (fn) => stop = fn,
  });
  // At one look: between two turns of the event loop whole runs may go by.
  const results = join(dir.path, ".troupe", "runs", "latest", "results.ndjson");
  await eventually("a few results", () => readFileSync(results, "utf8").split("\n").length > 3);
  stop!("SIGINT");
  const { code, stdout } = await running;
  assert.equal(code, 130);
  assert.match(stdout, /ok {4}one-winner-per-epoch +\d+ of \d+\n/);
  const [folder] = await listRuns(dir.path);
  assert.equal((await folder!.verdict())?.verdict, "inconclusive");
});
