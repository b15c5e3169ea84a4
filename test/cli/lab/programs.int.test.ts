import assert from "node:assert/strict";
import { extname } from "node:path";
import { test } from "node:test";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

const LAB = new URL(`../../../src/lab${extname(import.meta.url)}`, import.meta.url);

const PROGRAM = `import { scenario } from "${LAB}";
export default scenario("sizes", async (c) => {
  const { peers = 1 } = c.params;
  await c.start({ peers });
  await c.slow(1, "1ms");
  c.record("size", c.peers.length);
});`;

test("--set, --matrix, --reuse and replay apply to the params of a program", async () => {
  await using dir = await tempDir();
  await dir.write("p.scenario.mjs", PROGRAM);
  const troupe = (...words: string[]) => run(words, { cwd: dir.path });
  const measure = (...words: string[]) =>
    troupe("run", "p.scenario.mjs", "--measure", "size.max", "--reuse", ...words);
  assert.match((await measure()).stdout, /size\.max +1 /);
  assert.match((await measure("--set", "params.peers=2")).stdout, /size\.max +2 /);
  const replay = await troupe("replay", "latest");
  assert.equal(replay.code, 0);
  assert.match(replay.stdout, /peer-2/);
  assert.match((await measure("--matrix", "params.peers=2,3")).stdout, /^ *2 +2\b.*\n *3 +3\b/m);
  const rejected = await measure("--set", "cluster.peers=2");
  assert.equal(rejected.code, 2);
  assert.match(rejected.stderr, /Write params\.peers, and read c\.params\.peers/);
});

test("a summary shows thresholds in their unit", async () => {
  await using dir = await tempDir();
  await dir.write(
    "s.yaml",
    "scenario: s\ncluster: { peers: 2 }\nfaults: [{ at: 0s, do: slow, who: all, by: 1ms }]\n" +
      'until: 200ms\nexpect: { stats: { peer:busy.max: "< 80%" } }',
  );
  const print = async (...words: string[]) =>
    (await run(["run", ...words], { cwd: dir.path })).stdout;
  assert.match(await print("s.yaml"), /peer:busy\.max < 80% /);
  const pooled = await print("s.yaml", "--runs", "2");
  assert.match(pooled, /peer:busy\.max < 80% +peer:busy\.max is [\d.]+% /);
});
