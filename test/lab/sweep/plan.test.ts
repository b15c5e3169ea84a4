import assert from "node:assert/strict";
import { test } from "node:test";
import { keyedRandom } from "../../../src/actors/mod.ts";
import { parseAxes } from "../../../src/cli/lab/matrix.ts";
import { formatProgress } from "../../../src/cli/lab/run_progress.ts";
import { selectShard } from "../../../src/lab/sweep/plan.ts";

test("shards are disjoint, complete, and balanced in total and within each setting", () => {
  const plan = [1, 1, 7, 4, 1, 12].map((length, id) => (
    { id, seeds: Array.from({ length }, (_, i) => `${id}.${i}`) }
  ));
  const runsOf = (settings: typeof plan) => settings.flatMap(({ seeds }) => seeds).sort();
  const assertBalanced = (shards: (typeof plan)[]) => {
    const sizes = shards.map((shard) => runsOf(shard).length);
    assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 1, String(sizes));
  };
  for (let count = 1; count <= 30; count++) {
    const shards = Array.from(
      { length: count },
      (_, i) => selectShard(plan, { index: i + 1, count }),
    );
    assert.deepEqual(runsOf(shards.flat()), runsOf(plan));
    assertBalanced(shards);
    for (const { id } of plan) {
      assertBalanced(shards.map((shard) => shard.filter((one) => one.id === id)));
    }
  }
});

test("--matrix keeps the commas of lists, mappings and quoted strings", async () => {
  const samples = ["1", "it's", "!!str 1", "[a,b]", "[[1,2],[]]", "{a: 1, b: [2,3]}", "[it's,b]"]
    .concat('"a,b"', "'a'',b'", '"a\\",b"', '["],",x]', "{a: '},'}");
  const random = keyedRandom("matrix values");
  for (let round = 0; round < 200; round++) {
    const values = Array.from({ length: 3 }, () => samples[random.below(samples.length)]);
    assert.deepEqual(await parseAxes([`key=${values}`], []), [values.map((key) => ({ key }))]);
  }
});

test("--matrix rejects values that are not a list", async () => {
  for (const values of ["", "1,,2", "[1,2", "1],[2", '"a,b']) {
    await assert.rejects(parseAxes([`key=${values}`], []), /expected YAML values/, values);
  }
});

test("the progress bar estimates the remaining time", () => {
  const line = formatProgress({ done: 2, failed: 1, total: 8, elapsedMs: 100 }, "peers=3");
  assert.equal(line, "  [####------------]  2/8  1 failed  eta 300 ms  peers=3");
});
