import assert from "node:assert/strict";
import { test } from "node:test";
import { DownloadLog } from "../../../src/lab/cluster/download_log.ts";

test("a program's download is recorded beside an action's, whose attempts count once", async () => {
  const download = (name) => Promise.resolve({ size: 1, path: name });
  const cluster = { peer: (id) => ({ id, download, downloadFolder: download }) };
  const log = new DownloadLog(() => 0);
  log.observe(cluster);
  await log.record("workload", "peer-1", "a.bin", async () => {
    await cluster.peer("peer-1").download("a.bin");
    await cluster.peer("peer-1").download("b.bin");
    await cluster.peer("peer-2").download("a.bin");
  });
  assert.deepEqual(
    log.all.map(({ peer, name }) => `${peer} ${name}`),
    ["peer-1 a.bin", "peer-1 b.bin", "peer-2 a.bin"],
  );
});
