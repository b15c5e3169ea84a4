import assert from "node:assert/strict";
import { createCluster } from "../../src/mod.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("Many peers download a small file slowly from a slow line", {
  failsWith: /times as long as one copy/,
}, async () => {
  const [bytes, up] = [512 * 1_024, 64 * 1_024];
  const lines = Array.from({ length: bytes / 8 }, (_, line) => `${line}\n`.padStart(8));
  const files = { "peer-1": { report: lines.join("") } };
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 10, files });
  await cluster.tracker();
  await cluster.time.sleep(1_000);
  cluster.faults.begin("bandwidth", "peer-1", { up });
  const startedAt = cluster.time.now();
  await Promise.all(cluster.peers.slice(1).map((id) => cluster.peer(id).download("report")));
  const copies = (cluster.time.now() - startedAt) / (1_000 * bytes / up);
  assert.ok(copies < 2, `the downloads took ${copies} times as long as one copy`);
});
