// Measures what a peer waits for while it downloads a large folder from a slow holder.

import { createCluster, nextEvent, type SimulatedCluster } from "../../../src/mod.ts";
import { createFiles, FOLDER, MIB, OWNER } from "../../../test/support/crowd.ts";
import type { Row } from "../../harness/section.ts";

const FILES = 40;
const FILE_BYTES = 600_000;
const ANNOUNCEMENT_MS = 2_000;
/** The folder has filled the holder's queue after this time. */
const HEAD_START_MS = 1_000;

type Work = (cluster: SimulatedCluster) => Promise<unknown>;

export async function measureBesideFolder(): Promise<Row[]> {
  const firstFile: Work = (cluster) => nextEvent(cluster, "download.done", { timeout: 60_000 });
  const tinyFolder: Work = (cluster) => cluster.peer(2).downloadFolder("notes");
  const singleFile: Work = (cluster) => cluster.peer(2).download("single");
  return [
    await measure("the first file", 0, firstFile),
    await measure("a tiny folder beside them", HEAD_START_MS, tinyFolder),
    await measure("4 MiB beside them", HEAD_START_MS, singleFile),
  ];
}

/** Times `work`, which begins `delayMs` after the folder's download. */
async function measure(name: string, delayMs: number, work: Work): Promise<Row> {
  const single = new Uint8Array(4 * MIB).map((_, i) => i % 251);
  const files = { ...createFiles(FILES * FILE_BYTES, FILES), "notes/plan": "text", single };
  await using cluster = await createCluster({
    runtime: "simulation",
    seed: 1,
    peers: 2,
    profile: "crowd",
    files: { [OWNER]: files },
    limits: { upBytesPerSecond: MIB },
  });
  await cluster.tracker({ timeout: 60_000 });
  await cluster.time.sleep(ANNOUNCEMENT_MS);
  const folder = cluster.peer(2).downloadFolder(FOLDER);
  await cluster.time.sleep(delayMs);
  const startedAt = cluster.time.now();
  await work(cluster);
  const value = cluster.time.now() - startedAt;
  const { failed } = await folder;
  if (failed.length > 0) throw new Error(`The folder's download failed: ${failed[0]!.why}`);
  return {
    name: `${FILES} files of ${FILE_BYTES / 1_000} kB, 2 peers: ${name}`,
    value,
    unit: "ms",
  };
}
