import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { parseScenario, writeYaml } from "../../../src/lab.ts";
import { run } from "../../cli/fake_io.ts";
import { type TempDir, tempDir } from "../../support/temp_dir.ts";

const POLICY = "export default () => ({ chooseChunk: ({ chunks }) => chunks[0] });";
const SCENARIO = `scenario: one download
cluster: { peers: 2, voters: 1, policy: ./policy.mjs, limits: { up: 1MiB/s..2MiB/s } }
work:
  - { at: 0s, do: add-file, who: 1, file: a, size: 1KiB }
  - { at: 100ms, do: download, who: 2, file: a }
until: 400ms
`;

async function reportMatrix(
  dir: TempDir,
  matrix: string,
  scenario: string = SCENARIO,
): Promise<string> {
  await dir.write("s.yaml", scenario);
  await dir.write("policy.mjs", POLICY);
  const io = { cwd: dir.path };
  const ran = await run(
    ["run", "s.yaml", "--sim", "--no-trace", "--jobs=1", "--matrix", matrix],
    io,
  );
  assert.equal(ran.code, 0, ran.stdout + ran.stderr);
  return await readFile((await run(["report"], io)).stdout.trim(), "utf8");
}

test("policies with the same file name stay apart, without their absolute paths", async () => {
  await using dir = await tempDir();
  await using elsewhere = await tempDir();
  const names = ["old", "new"].map((folder) => join(folder, "policy.mjs"));
  for (const name of names) await elsewhere.write(name, POLICY);
  const paths = names.map((name) => join(elsewhere.path, name));
  const page = await reportMatrix(dir, `cluster.policy=${paths.join(",")}`);
  assert.equal(/<dd>Policy: ([^<]*)/.exec(page)?.[1], names.join(", "));
  assert.deepEqual(page.match(/(?<=<h3>Policy )[^<]*/g), names);
  assert.ok(!page.includes(elsewhere.path));
});

test("the heading marks the varied action although the limits are random", async () => {
  await using dir = await tempDir();
  const page = await reportMatrix(dir, "work.1.at=100ms,200ms");
  const [varied, , cluster, work] = page.match(/(?<=<dd>)[^<]*/g)!;
  assert.equal(varied, "Time of the download: 100ms, 200ms");
  assert.match(cluster!, /limits \(up 1MiB\/s\.\.2MiB\/s\)/);
  assert.match(work!, /^add-file .* at 0ms.*\ndownload .* at \(varied\)$/);
});

test("a matrix names the varied action of an exported scenario with random limits", async () => {
  await using dir = await tempDir();
  const { schedule } = await parseScenario(SCENARIO, { set: { "cluster.policy": "none" } });
  const page = await reportMatrix(dir, "work.1.at=0ms,10ms", await writeYaml(schedule));
  const [varied, , work] = page.match(/(?<=<dd>)[^<]*/g)!;
  assert.equal(varied, "Time of the add file: 0ms, 10ms");
  assert.match(work!, /^cluster: limit .*\nadd-file .* at \(varied\).*\ndownload .* at 100ms$/);
});

test("without measure, a matrix compares its downloads unless a tracker was lost", async () => {
  await using dir = await tempDir();
  const compare = async (faults: string = ""): Promise<string> =>
    /id="matrix".*?<\/section>/s.exec(
      await reportMatrix(dir, "cluster.peers=2,3", SCENARIO + faults),
    )![0];
  const stable = await compare();
  assert.match(stable, /Mean download time/);
  assert.doesNotMatch(stable, /Spurious/);
  assert.match(
    await compare("faults: [{ at: 200ms, do: crash, who: 1 }]"),
    /Time without a leader/,
  );
});

test("the command of a scenario outside the project does not reveal its folder", async () => {
  await using dir = await tempDir();
  const [io, folder] = [{ cwd: dir.path }, resolve("examples/scenarios")];
  await run(["run", join(folder, "tracker_crash.yaml"), "--sim", "--runs=1"], io);
  const page = await readFile((await run(["report"], io)).stdout.trim(), "utf8");
  assert.match(page, /<code>troupe run \S*tracker_crash\.yaml/);
  assert.ok(!page.includes(folder));
});
