import assert from "node:assert/strict";
import { startCrowd } from "../p2p/peer/download/crowd_world.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("Small files can wait for a slow holder while a fast holder is idle", {
  failsWith: /the download took/,
}, async () => {
  await using crowd = await startCrowd({ peers: 3, mib: 4, count: 64 });
  const { cluster, downloaders: [slow, late] } = crowd;
  await crowd.download(slow);
  await cluster.peer(slow).limit({ upBytesPerSecond: 16_384 });
  await cluster.time.sleep(10_000);
  const { ms } = await cluster.peer(late).downloadFolder("");
  assert.ok(ms < 10_000, `the download took ${ms} virtual milliseconds`);
});
