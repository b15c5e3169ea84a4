// Needs an idle machine and 4 GiB of memory. `.ci/run large` runs this file on Node and Deno.

import assert from "node:assert/strict";
import { availableParallelism } from "node:os";
import process from "node:process";
import { test } from "node:test";
import { createCluster } from "../../src/mod.ts";
import { eventually } from "../support/eventually.ts";
import {
  COMMON_FILES,
  downloadEverywhere,
  failOver,
  recoverFromPartition,
} from "../support/large_cluster.ts";
import { tempDir } from "../support/temp_dir.ts";

test("100 peers on threads fail over, share a file and recover from a partition", async () => {
  const warnings: string[] = [];
  process.on("warning", ({ message }) => warnings.push(message));
  const choosesProfile = availableParallelism() <= 2;
  await using folder = await tempDir();
  await using cluster = await createCluster({
    peers: 100,
    supervisor: { strategy: "one_for_one" },
    files: COMMON_FILES,
    folder: folder.path,
    ...(!choosesProfile && { profile: "scaled" }),
  });
  await failOver(cluster);
  await eventually("the crashed peer's return", () => cluster.view().every(({ up }) => up));
  await downloadEverywhere(cluster);
  await recoverFromPartition(cluster);
  assert.equal(cluster.view().filter(({ up }) => up).length, 100);
  const notices = warnings.filter((text) => text.includes("uses the profile scaled"));
  assert.equal(notices.length, choosesProfile ? 1 : 0);
});
