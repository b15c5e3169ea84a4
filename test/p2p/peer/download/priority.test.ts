import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster } from "../../../../src/mod.ts";
import { createFiles, FOLDER, MIB } from "../../../support/crowd.ts";

for (const [urgent, folder] of [[10, 0], [0, -1]] as const) {
  test(`download() with the priority ${urgent} passes a folder with the priority ${folder}`, async () => {
    await using cluster = await createCluster({
      runtime: "simulation",
      seed: 1,
      peers: 2,
      voters: 1,
      profile: "wan",
      limits: { upBytesPerSecond: MIB },
      files: { "peer-1": { ...createFiles(8 * MIB, 16), urgent: "now" } },
    });
    await cluster.tracker({ timeout: 60_000 });
    await cluster.time.sleep(2_000);
    const rest = cluster.peer(2).downloadFolder(FOLDER, { priority: folder });
    await cluster.time.sleep(500);
    const { ms } = await cluster.peer(2).download("urgent", { priority: urgent });
    assert.ok(ms < 2_500, `${ms} ms`);
    assert.deepEqual((await rest).failed, []);
  });
}

/** Returns the milliseconds that a short download needs beside a long one with `priority`. */
async function timeShortDownload(priority: number): Promise<number> {
  await using cluster = await createCluster({
    runtime: "simulation",
    seed: 1,
    peers: 2,
    voters: 1,
    profile: "wan",
    limits: { upBytesPerSecond: MIB },
    files: { "peer-1": { long: new Uint8Array(16 * MIB).map((_, i) => i % 251), short: "text" } },
  });
  await cluster.tracker({ timeout: 60_000 });
  await cluster.time.sleep(2_000);
  const long = cluster.peer(2).download("long", { priority });
  await cluster.time.sleep(500);
  const { ms } = await cluster.peer(2).download("short");
  await long;
  return ms;
}

test("a long download with a higher priority does not delay a short download", async () => {
  const [ms, usualMs] = [await timeShortDownload(1), await timeShortDownload(0)];
  assert.ok(ms < 1.1 * usualMs, `${ms} ms instead of ${usualMs} ms`);
});
