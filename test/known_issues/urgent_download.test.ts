import assert from "node:assert/strict";
import { createCluster } from "../../src/mod.ts";
import { createFiles, FOLDER, MIB } from "../support/crowd.ts";
import { knownIssue } from "../support/known_issue.ts";

/** Returns the milliseconds that an urgent file needs during the download of a folder. */
async function timeUrgentDownload(limits: { downloads?: number }): Promise<number> {
  await using cluster = await createCluster({
    runtime: "simulation",
    seed: 1,
    peers: 2,
    voters: 1,
    profile: "wan",
    limits: { upBytesPerSecond: MIB, ...limits },
    files: { "peer-1": { ...createFiles(8 * MIB, 16), urgent: "now" } },
  });
  await cluster.tracker({ timeout: 60_000 });
  await cluster.time.sleep(2_000);
  cluster.peer(2).downloadFolder(FOLDER).catch(() => {});
  await cluster.time.sleep(500);
  return (await cluster.peer(2).download("urgent", { priority: 10 })).ms;
}

knownIssue("A folder delays an urgent download from the same limited holder", {
  failsWith: /with the default limits/,
}, async () => {
  const expected = await timeUrgentDownload({ downloads: 3 });
  const ms = await timeUrgentDownload({});
  assert.ok(ms < 1.5 * expected, `${ms} ms with the default limits, instead of ${expected} ms`);
});
