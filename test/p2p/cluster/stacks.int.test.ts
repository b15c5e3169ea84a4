import { test } from "node:test";
import { createCluster, nextEvent } from "../../../src/mod.ts";
import { assertNamesCaller } from "../../support/stacks.ts";
import { tempDir } from "../../support/temp_dir.ts";

for (const runtime of ["threads", "simulation"] as const) {
  test(`the stack of a cluster's failed call names the awaiting functions (${runtime})`, async () => {
    await using dir = await tempDir();
    await using cluster =
      await (runtime === "threads"
        ? createCluster({ peers: 1, folder: dir.path })
        : createCluster({ runtime, peers: 1, seed: 1 }));
    const { epoch } = await cluster.tracker({ timeout: 60_000 });
    const peer = cluster.peer(1);
    await assertNamesCaller("not_found", () => peer.download("missing.txt"));
    await assertNamesCaller("not_found", () => peer.downloadFolder("missing"));
    await assertNamesCaller("missing_folder", () => peer.share(`${dir.path}/missing`));
    await assertNamesCaller("no_tracker", () => cluster.tracker({ above: epoch + 9, timeout: 20 }));
    await assertNamesCaller("event_timeout", () => nextEvent(cluster, "peer.up", { timeout: 20 }));
    await cluster.stop(1);
    await assertNamesCaller("noproc", () => peer.search("a"));
  });
}
