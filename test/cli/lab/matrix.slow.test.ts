import assert from "node:assert/strict";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { listRuns } from "../../../src/lab/run_folder/mod.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

const CRASH = `scenario: a <crash>
cluster: { peers: 3 }
faults:
  - { at: 300ms, do: crash, who: tracker }
until: 1s
`;

async function withCrash() {
  const dir = await tempDir();
  await dir.write("x.yaml", CRASH);
  const troupe = (line: string) => run(line.split(" "), { cwd: dir.path });
  return { cwd: dir.path, troupe, [Symbol.asyncDispose]: () => dir[Symbol.asyncDispose]() };
}

const HEARTBEAT = "cluster.timers.heartbeat";
const TIMEOUT = "cluster.timers.timeout";

test("a matrix prints a table, saves a chart, and shows its settings in lists, CSV and the report", async () => {
  await using lab = await withCrash();
  const { troupe, cwd } = lab;
  await troupe("run x.yaml");
  const pairs = `--pair ${HEARTBEAT}=20ms,50ms --pair ${TIMEOUT}=60ms..120ms,200ms..400ms`;
  const { code, stdout } = await troupe(`run x.yaml --runs 6 ${pairs}`);
  assert.equal(code, 0, stdout);
  assert.match(stdout, /\nHEARTBEAT +TIMEOUT +FAILOVERS +MEDIAN +P90 +SPURIOUS\/MIN +NO TRACKER\n/);
  assert.match(
    stdout,
    /\n20ms +60ms\.\.120ms +6 +\d\d ms a +\d+ ms a +0\.00 a +[\d.]+ % a\n50ms +200ms\.\.400ms +6 +\d+ ms b /,
  );
  assert.match(stdout, / ms b +\d+ ms b /);
  assert.ok(stdout.includes((await troupe("show latest~1 --matrix")).stdout));

  const figure = await readFile(join(cwd, /figure +(\S+)/.exec(stdout)![1]!), "utf8");
  assert.match(figure, /^<svg xmlns[^]*a &lt;crash&gt;[^]*>200ms\.\.400ms</);
  assert.deepEqual(new Set(figure.match(/#\w+/g)), new Set(["#000", "#fff"]));
  const report = await readFile((await troupe("report")).stdout.trim(), "utf8");
  assert.match(report, /<section id="matrix">[^]*<svg[^]*<td>60ms\.\.120ms</);

  const list = (await troupe("runs")).stdout.split("\n");
  assert.match(list[0]!, /SCENARIO +HEARTBEAT +TIMEOUT$/);
  assert.match(list[1]!, /a <crash> +50ms +200ms\.\.400ms$/);
  assert.match(list[3]!, /a <crash> +- +-$/);

  const csv = async (words: string) =>
    (await troupe(`export ${words}`)).stdout.trim().split("\r\n");
  const all = await csv("latest --matrix");
  assert.ok(all[0]!.endsWith(`,split,${HEARTBEAT},${TIMEOUT},lowerBounds`));
  assert.deepEqual([all.length, all[1]!.split(",").slice(-3, -1)], [13, ["20ms", "60ms..120ms"]]);
  assert.deepEqual(await csv("latest"), [all[0], ...all.slice(7)]);
  assert.match((await csv("latest~2"))[0]!, /,split,lowerBounds$/);
  assert.match(
    (await troupe("export latest~2 --matrix")).stderr,
    /is not part of a matrix run/,
  );

  await rm((await listRuns(cwd))[1]!.path, { recursive: true });
  const rest = await troupe("show --matrix");
  assert.equal(rest.code, 3);
  assert.match(rest.stdout, /Only 1 of 2 settings/);
});

test("a matrix reports skipped invalid combinations, and warns about too few runs", async () => {
  await using lab = await withCrash();
  const matrix = `--matrix ${HEARTBEAT}=20ms,100ms --matrix ${TIMEOUT}=60ms..120ms,400ms..800ms`;
  const { code, stdout, stderr } = await lab.troupe(`run x.yaml ${matrix}`);
  assert.equal(code, 3);
  assert.match(
    stderr,
    /^Skipping the invalid combination heartbeat=100ms timeout=60ms\.\.120ms: .*heartbeat.*\n$/,
  );
  assert.match(stdout, /3 of 3 scenarios passed/);
  assert.match(stdout, /Skipped as invalid: heartbeat=100ms timeout=60ms\.\.120ms/);
  assert.match(
    stdout,
    /Too few runs to test for significance: 1 run per setting, but at least 7/,
  );
  assert.equal((await lab.troupe(`run x.yaml ${matrix} --dry-run`)).code, 3);
});

test("a matrix rejects a value that is never valid, and mismatched --pair lists, before it runs", async () => {
  await using lab = await withCrash();
  const wrong = [
    [
      "--matrix cluster.peers=3,5 --matrix cluster.profile=fast,fsat",
      /"fsat".*\(with peers=3 profile=fsat\)/,
    ],
    ["--pair cluster.peers=3,5", /--pair is given only once/],
    [
      "--pair cluster.peers=3,5 --pair until=1s",
      /2 values for cluster\.peers and 1 value for until\. .* same length/,
    ],
    ["--matrix until=1s --pair until=2s --pair quiet=1s", /--pair until is given twice/],
  ] as const;
  for (const [words, says] of wrong) {
    const { code, stderr } = await lab.troupe(`run x.yaml ${words}`);
    assert.equal(code, 2, words);
    assert.match(stderr, says);
  }
  assert.deepEqual(await listRuns(lab.cwd), []);
});

test("a matrix prints a separate table and the expected failure for the `without` variant", async () => {
  await using dir = await tempDir();
  await dir.write(
    "x.yaml",
    `scenario: cut off
faults: [{ at: 300ms, do: partition, who: tracker, for: 1s }]
without: { rule: a lease, cluster: { mutant: endless-lease }, fails: single-server }
until: 2s
`,
  );
  const { code, stdout } = await run(["run", "x.yaml", "--matrix", "cluster.peers=3,5"], {
    cwd: dir.path,
  });
  assert.equal(code, 0, stdout);
  assert.equal(stdout.match(/single-server failed as expected: .* both served/g)?.length, 2);
  assert.match(
    stdout,
    /\ncut off, without a lease\nPEERS .*\n3 .*\n5 [^]*\ncut off\nPEERS .*\n3 .*\n5 /,
  );
});

test("troupe report shows the first failed setting of a matrix", async () => {
  await using dir = await tempDir();
  await dir.write(
    "x.yaml",
    `scenario: quorums
cluster: { peers: 3, unsafe: true }
faults: [{ at: 100ms, do: partition, groups: [[tracker], [rest]], for: 600ms }]
until: 800ms
`,
  );
  const troupe = (line: string) => run(line.split(" "), { cwd: dir.path });
  assert.equal((await troupe("run x.yaml --matrix cluster.quorum=1,2")).code, 1);
  const report = await readFile((await troupe("report")).stdout.trim(), "utf8");
  const [header] = /<header>[^]*?<\/header>/.exec(report)!;
  assert.match(
    header,
    /FAIL[^]*1 of 2 settings failed[^]*Failed: quorum=1[^]*failed: single-server/,
  );
});
