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
    assert.ok(ms < 1_000, `${ms} ms`);
    assert.deepEqual((await rest).failed, []);
  });
}
