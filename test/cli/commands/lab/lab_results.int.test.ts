import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mkdir, readFile, rm, symlink, truncate, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { VERSION } from "../../../../src/actors/util/version.ts";
import type { RunResult } from "../../../../src/lab/run/mod.ts";
import { scenario } from "../../../../src/lab.ts";
import {
  findLogs,
  findRun,
  listRuns,
  runAndSave,
  RunFolderWriter,
} from "../../../../src/lab/run_folder/mod.ts";
import type { Schedule } from "../../../../src/lab/scenario/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { type TempDir, tempDir } from "../../../support/temp_dir.ts";
import type { StopReason } from "../../../../src/cli/io.ts";
import { run } from "../../fake_io.ts";

function crash(profile: "default" | "fast"): Schedule {
  return {
    v: 1,
    name: `crash ${profile}`,
    cluster: { peers: 3, profile },
    faults: [{ id: "f1", when: { at: 500 }, verb: "crash", who: "tracker", for: 400 }],
    work: [],
    checks: [{ check: "single-server" }],
    until: 1_200,
    quiet: 3_000,
  };
}

/** Two runs of the same seeds, the older one with slow timers. */
async function twoRuns(root: string, seeds: readonly string[]): Promise<void> {
  for (const [i, profile] of (["default", "fast"] as const).entries()) {
    const time = new Date(1_000 * i);
    await using writer = RunFolderWriter.create(root, crash(profile), { now: time });
    await runAndSave(crash(profile), { writer, seeds, mode: "sim", time });
  }
}

/** Saves a run, edits it as if `version` had produced another result, and replays it. */
async function replayEdited(
  version: string | undefined,
  edit: (saved: RunResult) => object,
  ...options: string[]
) {
  await using dir = await tempDir();
  await twoRuns(dir.path, ["1"]);
  const { path } = await findRun(dir.path, "latest");
  const rewrite = async (name: string, change: typeof edit): Promise<void> => {
    const saved = JSON.parse(await readFile(join(path, name), "utf8"));
    await writeFile(join(path, name), `${JSON.stringify({ ...saved, ...change(saved) })}\n`);
  };
  await rewrite("results.ndjson", edit);
  if (version !== VERSION) await rewrite("verdict.json", () => ({ version }));
  return await run(["replay", "latest", ...options], { cwd: dir.path });
}

describe("saved runs", () => {
  it("replay as identical if an earlier release had fewer or other figures", async () => {
    const edits = [
      ({ stats }: RunResult) => ({ stats: { ...stats, samples: undefined, unavailable: 1 } }),
      ({ stats }: RunResult) => ({ stats: { ...stats, traffic: undefined } }),
      ({ stats }: RunResult) => ({ stats: { ...stats, load: undefined, searches: undefined } }),
      ({ stats }: RunResult) => ({ stats: { ...stats, samples: {} } }),
    ];
    for (const edit of edits) {
      assert.match((await replayEdited(undefined, edit)).stdout, /^identical to the original/m);
    }
  });

  it("name the version as the reason if a replay differs, unless it is the same", async () => {
    const edit = ({ stats }: RunResult) => ({ stats: { ...stats, epochs: stats.epochs + 1 } });
    const older = `NOT identical to the original run: it was saved by troupe 0.1.0, and this is ` +
      `troupe ${VERSION}\nA seed reproduces a run only with the same version.`;
    assert.ok((await replayEdited("0.1.0", edit)).stdout.includes(older));
    assert.ok((await replayEdited("0.1.0", edit, "--json")).stderr.includes(older));
    assert.match((await replayEdited(undefined, edit)).stdout, /^NOT .* an earlier version of/m);
    assert.match(
      (await replayEdited(VERSION, edit)).stdout,
      /^NOT .* the scenario has changed\n$/m,
    );
  });

  it("are compared with a warning if only one is from an earlier release", async () => {
    await using dir = await tempDir();
    await twoRuns(dir.path, ["1"]);
    const compare = async (): Promise<string> => (await run(["compare"], { cwd: dir.path })).stderr;
    assert.equal(await compare(), "");
    const { id, path } = await findRun(dir.path, "latest");
    const saved = JSON.parse(await readFile(join(path, "results.ndjson"), "utf8"));
    delete saved.stats.samples;
    await writeFile(join(path, "results.ndjson"), `${JSON.stringify(saved)}\n`);
    assert.ok((await compare()).startsWith(`An earlier release saved ${id},`));
  });

  it("report their exported size in bytes, not in characters", async () => {
    await using dir = await tempDir();
    const [schedule, time] = [{ ...crash("fast"), name: "障害" }, new Date(0)];
    {
      await using writer = RunFolderWriter.create(dir.path, schedule, { now: time });
      await runAndSave(schedule, { writer, seeds: ["1"], mode: "sim", time });
    }
    const { stdout } = await run(["export", "-o", "out.csv", "--json"], { cwd: dir.path });
    const written = await readFile(join(dir.path, "out.csv"));
    assert.ok(written.includes("障害"));
    assert.equal(JSON.parse(stdout).bytes, written.length);
  });

  it("remain readable and listed after a full disk truncated a file", async () => {
    await using dir = await tempDir();
    const cwd = dir.path;
    await twoRuns(cwd, ["1", "2"]);
    const [newest] = await listRuns(cwd);
    const results = join(newest!.path, "results.ndjson");
    const text = await readFile(results, "utf8");
    await writeFile(results, text.slice(0, -20));
    assert.deepEqual((await newest!.results()).map(({ seed }) => seed), ["1"]);
    const broken = join(cwd, ".troupe", "runs", "1231-235959-broken");
    await mkdir(broken);
    await writeFile(join(broken, "schedule.json"), "");
    const { code, stdout, stderr } = await run(["runs", "--json"], { cwd });
    assert.equal(code, 0, stderr);
    assert.equal(stdout.trim().split("\n").length, 2);
    assert.equal((await findRun(cwd, "latest")).id, newest!.id);
    await writeFile(results, "");
    for (const command of ["replay", "report", "shrink", "compare"]) {
      const { code, stderr } = await run([command, "latest"], { cwd });
      assert.equal(code, 2);
      assert.match(stderr, /first seed is still running, or was interrupted/, command);
    }
    const csv = await run(["export", "latest"], { cwd });
    assert.deepEqual([csv.code, csv.stdout.trim().split("\n").length], [0, 1]);
    await rm(join(newest!.path, "runs"), { recursive: true });
    await mkdir(join(newest!.path, "runs", "1"), { recursive: true });
    const traced = await run(["export", "latest", "--format", "trace"], { cwd });
    assert.match(traced.stderr, /has no saved trace; seeds with a trace: none/);
  });

  it("are rejected with file and line if they are corrupt, foreign or from a newer version", async () => {
    await using dir = await tempDir();
    const cwd = dir.path;
    const now = new Date(0);
    const { path } = await (async () => {
      await using writer = RunFolderWriter.create(cwd, crash("fast"), { now });
      return writer;
    })();
    await mkdir(join(path, "runs", "1"), { recursive: true });
    const cases = [
      ["export", "results.ndjson", '{"v":1,"seed":"1"}\n{"v":1,"se\n', /ndjson:2 is corrupt: /],
      [
        "export",
        "results.ndjson",
        '{"v":2}\n',
        /ndjson:1 was written by a newer version of troupe/,
      ],
      [
        "export --format ndjson",
        "runs/1/events.ndjson",
        '{"v":1}\n\0\0\n',
        /ndjson:2 is corrupt: /,
      ],
      [
        "show",
        "schedule.json",
        '{"v":2}',
        /schedule\.json was written by a newer version of troupe/,
      ],
      [
        "show",
        "schedule.json",
        '{"every":"day"}',
        /json is not part of a saved troupe run$/m,
      ],
      ["show", "schedule.json", "null", /json is not part of a saved troupe run$/m],
    ] as const;
    for (const [command, file, text, says] of cases) {
      await writeFile(join(path, file), text);
      const { code, stderr } = await run([...command.split(" "), path], { cwd });
      assert.equal(code, 2, stderr);
      assert.match(stderr, says);
    }
    // A file of holes takes no room.
    await writeFile(join(path, "schedule.json"), JSON.stringify(crash("fast")));
    await truncate(join(path, "results.ndjson"), 2 ** 40);
    const { code, stderr } = await run(["export", path], { cwd });
    assert.equal(code, 2, stderr);
    assert.match(stderr, /1099512 MB of results, but only \d+ MB fit in memory/);
    const listed = await run(["runs"], { cwd });
    assert.equal(listed.code, 0, "one that cannot be read keeps nobody from the others");
  });

  it("of clusters are ordered by time, not by name, across a new year", async () => {
    await using dir = await tempDir();
    for (const [i, id] of ["1231-235959-up", "0101-000001-up"].entries()) {
      const logs = join(dir.path, ".troupe", "runs", id, "logs");
      await mkdir(logs, { recursive: true });
      await writeFile(join(logs, "peer-1.log"), "");
      await utimes(join(logs, "peer-1.log"), i + 1, i + 1);
    }
    assert.match(await findLogs(dir.path, "latest") ?? "", /0101-000001-up$/);
  });

  it("have control characters in their names escaped", async () => {
    await using dir = await tempDir();
    const cwd = dir.path;
    const schedule = { ...crash("fast"), name: "\x1b[2Jcrash" };
    const time = new Date(0);
    {
      await using writer = RunFolderWriter.create(cwd, schedule, { now: time });
      await runAndSave(schedule, { writer, seeds: ["1"], mode: "sim", time });
    }
    for (const argv of [["runs"], ["show", "latest"]]) {
      const { code, stdout } = await run(argv, { cwd });
      assert.equal(code, 0);
      assert.match(stdout, /crash/);
      // deno-lint-ignore no-control-regex
      assert.doesNotMatch(stdout, /\x1b\[2J/);
    }
  });

  it(
    "keep their verdict if only the trace does not fit",
    { skip: !existsSync("/dev/full") },
    async () => {
      await using dir = await tempDir();
      const schedule = crash("fast");
      const time = new Date(0);
      await using writer = RunFolderWriter.create(dir.path, schedule, { now: time });
      await mkdir(writer.runPath("1"), { recursive: true });
      await symlink("/dev/full", writer.tracePath("1"));
      let reported = "";
      const onTraceError = (_path: string, message: string) => void (reported = message);
      await runAndSave(schedule, { writer, seeds: ["1"], mode: "sim", time, onTraceError });
      assert.match(reported, /no space left on device/i);
      const [saved] = await listRuns(dir.path);
      assert.equal((await saved!.verdict())?.verdict, "pass");
      assert.deepEqual(await saved!.tracedSeeds(), []);
    },
  );

  it("are found by their full ID even if it is a prefix of another ID", async () => {
    await using dir = await tempDir();
    const now = new Date(0);
    for (const name of ["fuzz-1", "fuzz-12", "fuzz-1"]) {
      const schedule = { ...crash("fast"), name };
      await using _writer = RunFolderWriter.create(dir.path, schedule, { now });
    }
    for (const { id } of await listRuns(dir.path)) {
      assert.equal((await findRun(dir.path, id)).id, id);
    }
  });

  it("have the trace of each live run written as soon as that run finishes", async () => {
    await using dir = await tempDir();
    const [schedule, time] = [crash("fast"), new Date(0)];
    await using writer = RunFolderWriter.create(dir.path, schedule, { now: time });
    const kept = async (): Promise<boolean> => {
      const text = await readFile(join(writer.runPath("1"), "events.ndjson"), "utf8");
      return text.endsWith('"first"}\n');
    };
    const { result } = await scenario("x", (c) => c.start({ peers: 1 })).run({
      seed: 1,
      mode: "sim",
    });
    await runAndSave(schedule, {
      writer,
      seeds: ["1", "2"],
      mode: "live",
      time,
      async run({ seed, onLine }) {
        if (seed === "2") await eventually("the first trace is on the disk", kept);
        onLine?.({ v: 1, seq: 1, t: 0, kind: "first" });
        return { result: { ...result, seed: String(seed) }, schedule };
      },
    });
  });

  it("that are interrupted get a report that says so, and shows a trace", async () => {
    await using dir = await tempDir();
    const [time, schedule, stop] = [new Date(0), crash("fast"), new AbortController()];
    {
      await using writer = RunFolderWriter.create(dir.path, schedule, { now: time });
      await runAndSave(schedule, {
        writer,
        seeds: ["1", "2", "3"],
        mode: "sim",
        time,
        signal: stop.signal,
        onResult: () => stop.abort(),
      });
    }
    await run(["report", "--out", "report.html"], { cwd: dir.path });
    const page = await readFile(join(dir.path, "report.html"), "utf8");
    assert.ok(page.includes("Stopped after 1 of 3 runs"));
    assert.ok(page.includes('id="votes"'));
  });

  it("that miss a combined threshold are shrunk from the worst seed", async () => {
    await using dir = await tempDir();
    const time = new Date(0);
    const schedule: Schedule = {
      ...crash("fast"),
      checks: [{ check: "stat", stat: "failover.p95", op: "<", limit: 1 }],
    };
    {
      await using writer = RunFolderWriter.create(dir.path, schedule, { now: time });
      await runAndSave(schedule, { writer, seeds: ["1", "2"], mode: "sim", time });
    }
    for (const out of [".", "nowhere/x.yaml"]) {
      const refused = await run(["shrink", "--out", out], { cwd: dir.path });
      assert.equal(refused.code, 2);
      // Before anything was searched for.
      assert.match(refused.stderr, /^error: Cannot write the scenario: .*\n.*--out/);
    }
    const argv = ["shrink", "latest", "--within", "300ms"];
    const { code, stdout } = await run(argv, { cwd: dir.path });
    assert.equal(code, 0);
    assert.match(
      stdout,
      /^1 fault -> 1 {3}failover\.p95 < 1 \(failover\.p95\) fails with seed [12]$/m,
    );
  });
});

describe("two runs with the same seeds", () => {
  let dir: TempDir;
  before(async () => {
    dir = await tempDir();
    await twoRuns(dir.path, ["1", "2", "3", "4", "5", "6"]);
  });
  after(() => dir[Symbol.asyncDispose]());

  it("are compared seed by seed and can be exported", async () => {
    const cwd = dir.path;
    const compared = await run(["compare", "latest~1", "latest"], { cwd });
    assert.equal(compared.code, 0, compared.stderr);
    assert.match(compared.stdout, /pairs +6 seeds common to both runs/);
    assert.match(compared.stdout, /^failover: B was \d+\.\d\d x faster\.$/m);
    const json = JSON.parse((await run(["compare", "latest", "latest", "--json"], { cwd })).stdout);
    assert.deepEqual([json.v, json.same, json.difference], [1, true, 0]);
    const alike = await run(["compare", "--metric", "spurious"], { cwd });
    assert.match(
      alike.stdout,
      /^B - A {4}0\n.*\nBoth runs have the same result for every seed\. .* fewer than 39 % of all seeds/m,
    );

    const csv = (await run(["export", "latest"], { cwd })).stdout.trimEnd().split("\n");
    assert.equal(csv.length, 7);
    assert.match(csv[0]!, /^name,seed,mode,verdict,.*,allMs,/);
    assert.match(csv[1]!, /^crash fast,1,sim,pass,/);

    const lines = (await run(["export", "latest", "--format", "ndjson"], { cwd })).stdout;
    const trace = lines.trimEnd().split("\n").map((line) => JSON.parse(line));
    assert.ok(trace.some(({ kind }) => kind === "election.win"));

    const argv = ["export", "latest", "--format", "trace", "-o", "trace.json"];
    assert.equal((await run(argv, { cwd })).code, 0);
    const { traceEvents } = JSON.parse(await readFile(join(cwd, "trace.json"), "utf8"));
    const of = (ph: string, cat: string): number =>
      traceEvents.filter((event: { ph: string; cat: string }) =>
        event.ph === ph && event.cat === cat
      ).length;
    assert.equal(of("M", ""), 3);
    assert.ok(of("X", "role") >= 6 && of("s", "message") > 0 && of("i", "fault") === 1);
    assert.equal(of("s", "message"), of("f", "message"));
  });

  it("produce no output for troupe runs -n 0", async () => {
    const { code, stdout, stderr } = await run(["runs", "-n", "0"], { cwd: dir.path });
    assert.deepEqual([code, stdout, stderr], [0, "", ""]);
  });

  it("cannot be shrunk without a failure, or exported as a trace that was not saved", async () => {
    const cwd = dir.path;
    const shrunk = await run(["shrink", "latest"], { cwd });
    assert.equal(shrunk.code, 2);
    assert.match(shrunk.stderr, /nothing to shrink: no check failed in any of its 6 runs/);
    const exported = await run(["export", "latest", "--format", "ndjson", "--seed", "99"], { cwd });
    assert.equal(exported.code, 2);
    assert.match(exported.stderr, /no saved trace for seed 99; seeds with a trace: \d/);
    for (const format of ["csv", "json"]) {
      const idle = await run(["export", "--format", format, "--seed", "1"], { cwd });
      assert.equal(idle.code, 0);
      assert.match(idle.stderr, /includes all seeds; --seed applies to ndjson and trace\n$/);
    }
    const metric = await run(["compare", "latest", "latest", "--metric", "nonsense"], { cwd });
    assert.equal(metric.code, 2);
    assert.match(metric.stderr, /metric is "nonsense", expected one of failover/);
  });
});

/** About one seed in four finds this mutant. */
const FUZZ_A_MUTANT = "fuzz --seed 1 --peers 3 --jobs 1 --mutant name-of-a-loser".split(" ");

describe("troupe fuzz", () => {
  it("finds a mutant, saves the run and prints the replay command", async () => {
    await using dir = await tempDir();
    const cwd = dir.path;
    const { code, stdout } = await run([...FUZZ_A_MUTANT, "--runs", "40", "--bail"], { cwd });
    assert.equal(code, 1, stdout);
    const [, id, seed] = /troupe replay (\S+) --seed (\d+)/.exec(stdout)!;
    const kept = JSON.parse(
      await readFile(join(cwd, ".troupe", "runs", id!, "verdict.json"), "utf8"),
    );
    assert.deepEqual([kept.verdict, kept.seeds], ["fail", [seed]]);
    assert.match(stdout, /1 failed/);
  });

  it("prints a failure and its seed if the run cannot be saved", async () => {
    await using dir = await tempDir();
    await writeFile(join(dir.path, ".troupe"), "no folder");
    let stop: ((stop: StopReason) => void) | undefined;
    const { code, stdout } = await run([...FUZZ_A_MUTANT, "--runs", "20"], {
      cwd: dir.path,
      stopper: (given) => stop = given,
      wrote: () => stop!("SIGINT"),
    });
    assert.equal(code, 130, stdout);
    assert.match(
      stdout,
      /^FAIL +seed (\d+) .*\n +not saved: .*; reproduce it with --seed \1 --runs 1/,
    );
    // After SIGINT, the command does not try to save the second failure.
    assert.match(
      stdout,
      /seed (\d+) .*\n +not saved: Interrupted by SIGINT; .* --seed \1 --runs 1/,
    );
  });

  it("finds a mutant with --machines, and prints the timeline and the command to reproduce it", async () => {
    const found = ["fuzz", "--machines", "3", "--peers", "1", "--seed", "124", "--seeds", "30"];
    const argv = [...found, "--jobs", "1", "--mutant", "no-stickiness", "--bail"];
    const { code, stdout } = await run(argv);
    assert.equal(code, 1, stdout);
    const [failure = ""] = /^FAIL .*$/m.exec(stdout) ?? [];
    assert.match(
      failure,
      /seed \d+ +single-server: \S+ \(epoch \d+\) and \S+ \(epoch \d+\) both served/,
    );
    // What was done, and what came of it.
    assert.match(stdout, /^ +\d+\.\d{3} s {2}\* .*(network|connection|crashes|joins)/m);
    assert.match(stdout, /^ +\d+\.\d{3} s {4}m\d-\d is TRACKER of epoch 2$/m);
    const [, again = ""] = /troupe (fuzz --machines 3 .*)$/m.exec(stdout) ?? [];
    const repeated = await run(again.split(" "));
    assert.equal(repeated.code, 1);
    assert.ok(repeated.stdout.startsWith(failure), repeated.stdout);
  });

  it("runs exactly --seeds runs without a time limit", async () => {
    const argv = "fuzz --machines 2 --peers 1 --seed 1 --seeds 2 --jobs 1";
    const { code, stdout } = await run(argv.split(" "));
    assert.equal(code, 0, stdout);
    assert.match(stdout, /^2 runs, seeds 1\.\.2, 0 failed$/m);
    const both = await run(["fuzz", "--seeds", "3", "--minutes", "1"]);
    assert.equal(both.code, 2);
  });

  it("omits the last seed if it is interrupted before the first run", async () => {
    for (const json of [false, true]) {
      let stop: (stop: StopReason) => void = () => {};
      const argv = ["fuzz", "--seed", "5", ...(json ? ["--json"] : [])];
      const ran = run(argv, { stopper: (fn) => stop = fn });
      stop("SIGINT");
      const { code, stdout } = await ran;
      assert.equal(code, 130);
      if (json) assert.deepEqual([JSON.parse(stdout).runs, JSON.parse(stdout).to], [0, undefined]);
      else assert.match(stdout, /^0 runs, starting at seed 5, 0 failed$/m);
    }
  });

  it("rejects an invalid --minutes value", async () => {
    const { code, stderr } = await run(["fuzz", "--minutes", "soon"]);
    assert.equal(code, 2);
    assert.match(stderr, /Expected a number of minutes above 0/);
  });
});

describe("troupe explain", () => {
  it("explains a check, an invariant, a statistic and a mutant", async () => {
    for (
      const [word, says] of [
        ["single-server", /no two peers serve as tracker at the same time \(I6\)/],
        ["I6", /single-server/],
        ["failover.p99", /from the loss of a leader until all members/],
        ["no-stickiness", /while they still receive heartbeats from the tracker/],
      ] as const
    ) {
      const { code, stdout } = await run(["explain", word]);
      assert.equal(code, 0);
      assert.match(stdout, says);
    }
  });
});
