// The lab's own writing and checking of files is not a part of any measured time.

import assert from "node:assert/strict";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { parseScenario } from "../../../src/lab.ts";
import { openCluster } from "../../../src/lab/cluster/cluster_subject.ts";
import { GeneratedFile } from "../../../src/lab/cluster/generated_file.ts";
import { LiveFiles } from "../../../src/lab/cluster/live_files.ts";
import { tempDir } from "../../support/temp_dir.ts";

test("a live download starts after its file is generated, and is checked after the run", async () => {
  const { schedule } = await parseScenario(`scenario: own work
cluster: { peers: 2, voters: 1 }
work:
  - { at: 0s, do: add-file, who: 1, file: a.bin, size: 4MiB }
  - { at: 1ms, do: download, who: 2, file: a.bin }
until: 100ms
quiet: 1min
expect: { always: [downloads] }`);
  await using run = await openCluster({ plan: schedule.cluster, seed: "1", mode: "live" });
  const times: number[] = [];
  const { read } = GeneratedFile.prototype;
  using _restore = { [Symbol.dispose]: () => void (GeneratedFile.prototype.read = read) };
  GeneratedFile.prototype.read = function (...args) {
    times.push(run.now());
    read.apply(this, args);
  };
  const { verdict, stats, ms } = run.toResult(schedule, await run.play(schedule), 0);
  const asked = stats.peers!.downloads[0]!.arrivedAt!;
  const phases = times.map((t) => t <= asked ? "before" : t >= ms ? "after" : "during");
  assert.deepEqual([verdict, ...new Set(phases)], ["pass", "before", "after"]);
});

for (const size of [0, 10, 2 ** 20 + 1]) {
  test(`the check of ${size} bytes finds damage, and ignores a later deletion`, async () => {
    await using dir = await tempDir();
    await using files = new LiveFiles(dir.path);
    const content = new GeneratedFile("1", "a", size);
    const [good, bad, missing] = ["a", "b", "c"].map((name) => join(files.shared, "peer-1", name));
    await files.put("peer-1", "a", content);
    await writeFile(bad!, new Uint8Array(size || 1));
    const checks = await Promise.all(
      [good!, bad!, missing!].map((path) => files.prepareCheck(path, content)),
    );
    await rm(good!);
    assert.deepEqual(await Promise.all(checks.map((check) => check())), [true, false, false]);
  });
}
