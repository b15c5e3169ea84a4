import assert from "node:assert/strict";
import { createCluster } from "../../src/mod.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("Many downloads at once can overwhelm a slow peer", {
  failsWith: /^downloads failed with incomplete$/m,
}, async () => {
  await using cluster = await createCluster({
    runtime: "simulation",
    seed: 1,
    peers: 10,
    voters: 3,
    files: { "peer-10": { "a.txt": "a" } },
  });
  await cluster.tracker();
  await cluster.time.sleep(1_000);
  cluster.faults.slow("peer-10", 80);
  const downloads = cluster.peers.slice(0, -1).map((id) => cluster.peer(id).download("a.txt"));
  const errors = (await Promise.allSettled(downloads))
    .flatMap((result) => result.status === "rejected" ? [result.reason.code] : []);
  assert.ok(errors.length === 0, `downloads failed with ${[...new Set(errors)].join(", ")}`);
});
