import assert from "node:assert/strict";
import { cp, readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { listRuns } from "../../../src/lab/run_folder/mod.ts";
import { root } from "../../root.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

const CRASH = `scenario: crash
cluster: { peers: 3 }
faults: [{ at: 100ms..200ms, do: crash, who: tracker, hold: true }]
until: 600ms
`;

/** A system that records `params.hops`, unless that is 0, and its seed up to `lastSeed`. */
const SYSTEM = `import { actor, child, supervisor } from "${new URL(
  "../../../src/mod" + import.meta.url.slice(-3),
  import.meta.url,
)}";
const idle = actor(() => ({}));
let hops;
export const root = ({ params }) => {
  hops = params.hops;
  return supervisor({}, [child({ id: "idle", name: "idle", start: idle })]);
};
export function work(run) {
  if (run.params.tells) run.registry.via(run.params.tells).tell.hello();
  if (hops > 0) run.record("hops", hops);
  if (Number(run.seed) <= run.params.lastSeed) run.record("seed", Number(run.seed));
}
`;

async function withScenario(text: string) {
  const dir = await tempDir();
  await dir.write("x.yaml", text);
  await dir.write("system.mjs", SYSTEM);
  const troupe = (line: string) => run(line.split(" "), { cwd: dir.path });
  return { cwd: dir.path, troupe, [Symbol.asyncDispose]: () => dir[Symbol.asyncDispose]() };
}

test("measure selects the rows of the summary, and --measure replaces it", async () => {
  await using lab = await withScenario(`${CRASH}measure: [failover.win.p90, download.time.p50]\n`);
  const { stdout } = await lab.troupe("run x.yaml --runs 2");
  assert.match(
    stdout,
    /MEASURED\n +failover\.win\.p90 +1\d\d ms +2 samples from 2 runs +no interval: too few runs\n +download\.time\.p50 +- +no samples\n\n/,
  );
  assert.equal((await lab.troupe("show")).stdout, stdout);
  const replaced = await lab.troupe("run x.yaml --measure split.mean --measure messages.vote.sum");
  assert.match(
    replaced.stdout,
    /MEASURED\n +split\.mean +0\.0 % +1 sample .*\n +messages\.vote\.sum +1 +1 sample .*\n\n/,
  );
});

test("the summary counts messages per run", async () => {
  await using lab = await withScenario(CRASH);
  assert.match((await lab.troupe("run x.yaml --runs 3")).stdout, /MESSAGES +per run: .* vote 1 /);
});

test("a misspelled statistic of the cluster is rejected before anything runs", async () => {
  await using lab = await withScenario(CRASH);
  for (const words of ["--measure messages.chunck.mean", "--set measure=[messages.chunck.mean]"]) {
    const { code, stderr } = await lab.troupe(`run x.yaml ${words}`);
    assert.equal(code, 2);
    assert.match(stderr, /did you mean "messages\.chunk"/);
  }
  assert.deepEqual(await listRuns(lab.cwd), []);
});

test("a failover that cannot finish is a lower bound in every output", async () => {
  await using lab = await withScenario(`${CRASH}expect: { stats: { failover.max: "< 3s" } }\n`);
  const matrix = await lab.troupe("run x.yaml --runs 2 --matrix cluster.peers=3,2");
  assert.equal(matrix.code, 3);
  assert.match(
    matrix.stdout,
    /\n3 +2 +1\d\d ms .* pass\n2 +2 +> 4\d\d ms +> 4\d\d ms .* inconclusive\n/,
  );
  assert.match(matrix.stdout, /peers=2: failover 2 of 2 unfinished/);
  assert.match((await lab.troupe("show")).stdout, /median > 4\d\d ms .*\n.* 2 of 2 unfinished/);
  assert.match((await lab.troupe("compare")).stdout, /B - A +at least \d+ ms/);
  assert.match(
    (await lab.troupe("export")).stdout,
    /(,4\d\d(\.\d+)?,,,2,unavailableMs allMs\r\n.*){2}/,
  );
  const samples = await lab.troupe("export --matrix --format samples --metric failover");
  const rows = samples.stdout.trim().split("\r\n").map((line) =>
    line.split(",").slice(-3, -1).join()
  );
  assert.deepEqual(rows, ["finished,cluster.peers", "true,3", "true,3", "false,2", "false,2"]);
  const report = await readFile((await lab.troupe("report")).stdout.trim(), "utf8");
  assert.match(report, /2 of 2 unfinished, mean &gt; 4\d\d/);
});

const OWN = "scenario: own\nsystem: ./system.mjs\nparams: { hops: 3 }\nuntil: 50ms\n";

test("a matrix shows a system's own samples, and no value for a setting without any", async () => {
  await using lab = await withScenario(OWN);
  const { code, stdout } = await lab.troupe(
    "run x.yaml --matrix params.hops=0,3,5 --measure hops.mean",
  );
  assert.equal(code, 0, stdout);
  assert.match(stdout, /\nHOPS +HOPS\.MEAN\n0 +-\n3 +3\n5 +5\n/);
  const figure = await readFile(join(lab.cwd, /figure +(\S+)/.exec(stdout)![1]!), "utf8");
  assert.deepEqual(figure.match(/(?<=<title>)[^<]+/g), ["hops=3: 3", "hops=5: 5"]);
  assert.match(
    (await lab.troupe("run x.yaml --matrix params.hops=3,5")).stdout,
    /\nHOPS +MESSAGES\.MEAN\n3 +0\n/,
  );
});

test("a name that no run of a system recorded is an error", async () => {
  await using lab = await withScenario(OWN);
  const { code, stderr } = await lab.troupe("run x.yaml --measure hosp.mean");
  assert.equal(code, 2);
  assert.match(stderr, /"hosp\.mean" - did you mean "hops"/);
});

test("an error in work does not make the names of its samples unknown", async () => {
  await using lab = await withScenario(`scenario: own
system: ./system.mjs
params: { hops: "3" }
until: 10ms
measure: [hops.mean]
expect: { stats: { hops.max: "< 5" } }
`);
  for (const runs of [1, 2]) {
    const { code, stdout, stderr } = await lab.troupe(`run x.yaml --runs ${runs}`);
    assert.equal(code, 1);
    assert.match(stdout, /FAIL +work .*finite number/);
    assert.match(stdout, /hops\.max: no samples, and the run stopped early/);
    assert.doesNotMatch(stdout + stderr, /unknown statistic/);
  }
});

test("a matrix names the settings in which messages reached no actor", async () => {
  await using lab = await withScenario(`scenario: own
system: ./system.mjs
params: { tells: false }
until: 100ms
measure: [hops.mean]
`);
  const { code, stdout, stderr } = await lab.troupe("run x.yaml --matrix params.tells=false,typo");
  assert.deepEqual([code, stderr], [3, ""]);
  assert.deepEqual(stdout.match(/^.*reached no actor/gm), [
    "! tells=typo: In 1 of 1 run, 1 message reached no actor",
  ]);
});

test("a metric that only the cluster has is an error for a system", async () => {
  await using lab = await withScenario(OWN);
  const { code, stderr } = await lab.troupe("run x.yaml --measure split.mean,messages,hops");
  assert.equal(code, 2);
  assert.match(
    stderr,
    /^x\.yaml: measure: "split" is a metric of the built-in cluster.* hops\.\n$/,
  );
});

test("every output shows the interval, and how many runs have samples", async () => {
  await using lab = await withScenario(`scenario: own
system: ./system.mjs
params: { hops: 3, lastSeed: 16 }
until: 10ms
measure: [seed.mean]
expect: { stats: { seed.mean: "< 99" } }
`);
  const matrix = await lab.troupe("run x.yaml --runs 16 --matrix params.lastSeed=16,12");
  // Student's t interval of the numbers 1 to 12 is 6.5 ± 2.201 * 3.606 / sqrt(12).
  assert.match(matrix.stdout, /^12 +6\.5 \(4\.21\.\.8\.79\)$/m);
  assert.match(matrix.stdout, /^16 runs per setting\. Parentheses show 95% confidence intervals/m);
  assert.match(matrix.stdout, /^lastSeed=12: seed\.mean from only 12 of 16 runs\.$/m);
  const evidence = "12 samples from only 12 of 16 runs";
  const { stdout } = await lab.troupe("show");
  assert.ok(stdout.includes(`seed.mean  6.5  ${evidence}  95% interval 4.21 to 8.79\n`), stdout);
  assert.ok(stdout.includes(`is 6.5 (${evidence}, 95% interval 4.2 to 8.8)`), stdout);
  assert.match(
    (await lab.troupe("compare --metric seed")).stdout,
    /^B .* 12 of 16 +12 +6\.5 \(4\.209\.\.8\.791\) +6\.5 \(3\.\.10\) /m,
  );
  const report = await readFile((await lab.troupe("report")).stdout.trim(), "utf8");
  assert.match(report, /95% interval 4\.21 to 8\.79[^]{0,40}only 12 of 16 runs/);
});

test("export rejects --metric with a format that cannot select metrics", async () => {
  await using lab = await withScenario(OWN);
  await lab.troupe("run x.yaml");
  for (const format of ["", " --format csv"]) {
    const { code, stdout, stderr } = await lab.troupe(`export --metric hops${format}`);
    assert.deepEqual([code, stdout], [2, ""]);
    assert.match(stderr, /--metric requires --format samples, not csv/);
  }
});

test("expect.stats limits a system's own samples, in one run and in several", async () => {
  await using lab = await withScenario(`${OWN}expect: { stats: { hops.max: "< 4" } }\n`);
  for (const runs of [1, 2]) {
    assert.equal((await lab.troupe(`run x.yaml --runs ${runs}`)).code, 0);
    const { code, stdout } = await lab.troupe(`run x.yaml --runs ${runs} --set params.hops=4`);
    assert.equal(code, 1);
    assert.match(stdout, /hops\.max is 4/);
  }
});

test("a matrix that was saved without named samples still opens", async () => {
  await using lab = await withScenario(CRASH);
  const saved = join(root(), "test", "cli", "lab", "saved_without_samples");
  await cp(saved, join(lab.cwd, ".troupe", "runs"), { recursive: true });
  assert.match((await lab.troupe("show peers-3")).stdout, /FAILOVER +n 2 +mean 1\d\d ms/);
  assert.match((await lab.troupe("show peers-3 --matrix")).stdout, /\n3 +2 +1\d\d ms .*%\n5 +2 /);
  assert.match(
    (await lab.troupe("compare peers-3 peers-5 --metric messages.vote")).stdout,
    /A was [\d.]+ x lower/,
  );
  assert.match(
    (await lab.troupe("export peers-3 --format samples")).stdout,
    /,1,failover,1[\d.]+,ms,true,3/,
  );
  const report = await readFile((await lab.troupe("report peers-3")).stdout.trim(), "utf8");
  assert.match(report, /Distribution of failover/);
});

test("a matrix names the settings in which some runs found no target for a fault", async () => {
  await using lab = await withScenario(`scenario: missed
cluster: { peers: 3 }
faults:
  - { at: 200ms, do: crash, who: tracker, hold: true }
  - { at: 600ms, do: pause, who: tracker, for: 1ms }
until: 800ms
`);
  const { stdout } = await lab.troupe(
    "run x.yaml --runs 8 --matrix faults.1.at=200ms..600ms,600ms",
  );
  assert.match(
    stdout,
    /^ok .*\n +[5-7] of 8 runs conclusive\n +faults-fired: f2 \(pause\) failed/m,
  );
  assert.match(stdout, /^at=200ms\.\.600ms: A fault was not injected in [1-3] of 8 runs\.$/m);
  assert.doesNotMatch(stdout, /^at=600ms: A fault/m);
});

test("the report of a system's matrix lays out its charts side by side", async () => {
  await using lab = await withScenario(
    "scenario: hops\nsystem: ./system.mjs\nparams: { hops: 1 }\nuntil: 10ms\nmeasure: [hops]\n",
  );
  await lab.troupe("run x.yaml --matrix params.hops=1,2");
  const page = await readFile((await lab.troupe("report")).stdout.trim(), "utf8");
  assert.match(page, /\.figure-row \{ display: flex[^]*class="figure-row"/);
});
