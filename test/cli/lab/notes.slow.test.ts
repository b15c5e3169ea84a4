// What `troupe run` and `troupe report` show about several runs: their notes, and the seed to replay.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { findRun } from "../../../src/lab/run_folder/mod.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

/** A ring of three peers cuts no link. */
const RING = `scenario: ring
cluster: { peers: 3 }
faults: [{ at: 10ms, do: partition, shape: ring, for: 10ms }]
until: 50ms
`;

async function withScenario(text: string) {
  const dir = await tempDir();
  await dir.write("x.yaml", text);
  const troupe = async (line: string) => (await run(line.split(" "), { cwd: dir.path })).stdout;
  const report = async (): Promise<string> => {
    await troupe("report latest --out report.html");
    return await readFile(join(dir.path, "report.html"), "utf8");
  };
  return { dir, troupe, report, [Symbol.asyncDispose]: () => dir[Symbol.asyncDispose]() };
}

function count(text: string, phrase: string = "could not be injected"): number {
  return text.split(phrase).length - 1;
}

test("a single run and a list of files show the same note", async () => {
  await using lab = await withScenario(RING);
  await lab.dir.write("y.yaml", RING.replace("ring\n", "other\n").replace("3", "4"));
  const note = /! .*/.exec(await lab.troupe("run x.yaml"))![0];
  assert.equal(count(note), 1);
  assert.deepEqual((await lab.troupe("run y.yaml x.yaml")).match(/! .*/g), [note]);
  assert.equal(count(await lab.report()), 1);
});

test("a matrix, its shard and --reuse show a shared note once, also in the report", async () => {
  await using lab = await withScenario(RING);
  const matrix = "run x.yaml --runs 4 --matrix cluster.peers=4,3 --matrix until=50ms,60ms";
  const shard = await lab.troupe(`${matrix} --shard 1/2`);
  for (const text of [shard, await lab.report()]) {
    assert.deepEqual([count(text), count(text, "This shard has only 2 of the 4 runs")], [1, 1]);
  }
  const reused = await lab.troupe(`${matrix} --reuse`);
  assert.match(
    reused,
    /Reused [1-8] of 16 runs[^]*\n! peers=3: In 4 of 4 runs, .* affects no link/,
  );
  for (const text of [reused, await lab.troupe("show --matrix"), await lab.report()]) {
    assert.deepEqual([count(text), count(text, "This shard")], [1, 0]);
  }
});

for (const [stat, op, pick] of [["max", "<", Math.max], ["min", ">", Math.min]] as const) {
  test(`the replay, the trace and the report show the seed farthest beyond "${op}"`, async () => {
    await using lab = await withScenario(`scenario: limit
cluster: { peers: 2, latency: 1ms..5ms }
work: [{ at: 100ms, do: search, who: follower }]
until: 200ms
expect: { stats: { search.time.${stat}: "${op} ${op === "<" ? "1ms" : "1s"}" } }
`);
    const stdout = await lab.troupe("run x.yaml --runs 5");
    const folder = await findRun(lab.dir.path, "latest");
    const times = (await folder.results()).map(({ stats }) =>
      stats.samples!["search.time"]!.values[0]!
    );
    const seed = String(times.indexOf(pick(...times)) + 1);
    assert.notEqual(seed, "1", "The first seed is the default.");
    assert.match(stdout, new RegExp(`replay .* --seed ${seed}\n`));
    assert.deepEqual(await folder.tracedSeeds(), [seed]);
    assert.match(await lab.troupe("replay latest"), new RegExp(`^\\S+, seed ${seed};`));
    assert.ok((await lab.report()).includes(`farthest beyond a failed threshold, seed ${seed}`));
  });
}
