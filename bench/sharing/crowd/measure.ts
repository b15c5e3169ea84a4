// Measures one crowd in a process of its own, so that the CPU time and the memory belong to it.
// Takes a `Crowd` as JSON, and prints a `CrowdResult` as JSON.

import process from "node:process";
import { createCluster } from "../../../src/mod.ts";
import {
  countChunks,
  createFiles,
  FOLDER,
  MIB,
  OWNER,
  Traffic,
} from "../../../test/support/crowd.ts";
import { tempFolder } from "../../support/temp_folder.ts";

export interface Crowd {
  /** Includes the owner. */
  readonly peers: number;
  /** The total size of the files. */
  readonly mib: number;
  readonly files: number;
  /** The upload rate of each peer. */
  readonly mibPerSecond: number;
  /** Whether the rate is that of a physical line instead of a limit. */
  readonly hasLines?: true;
  readonly runtime: "simulation" | "threads";
}

export interface CrowdResult {
  /** The time until the last download has ended, on the cluster's clock. */
  readonly ms: number;
  readonly cpuMs: number;
  readonly peakBytes: number;
  /** Counted only in simulation. */
  readonly traffic?: {
    readonly ownerCopies: number;
    /** The wasted bytes that the holders sent, as a fraction of the bytes that were needed. */
    readonly wasted: number;
    readonly requestsPerChunk: number;
  };
}

const ANNOUNCEMENT_MS = 2_000;

console.log(JSON.stringify(await measure(JSON.parse(process.argv[2]!))));

async function measure(crowd: Crowd): Promise<CrowdResult> {
  const { peers, mib, files, mibPerSecond, hasLines, runtime } = crowd;
  const up = mibPerSecond * MIB;
  await using folder = await tempFolder();
  const traffic = new Traffic();
  const bytes = mib * MIB;
  const options = {
    peers,
    profile: "crowd",
    files: { [OWNER]: createFiles(bytes, files) },
    limits: hasLines ? {} : { upBytesPerSecond: up },
  } as const;
  await using cluster = runtime === "threads"
    ? await createCluster({ ...options, folder: folder.path })
    : await createCluster({ ...options, runtime, seed: 1, peer: traffic.peer });
  await cluster.tracker({ timeout: 60_000 });
  if (hasLines) { for (const id of cluster.peers) cluster.faults.begin("bandwidth", id, { up }); }
  await cluster.time.sleep(ANNOUNCEMENT_MS);
  traffic.requests.length = 0;
  const [startedAt, cpuAtStart] = [cluster.time.now(), process.cpuUsage()];
  await Promise.all(
    cluster.peers.slice(1).map(async (id) => {
      if (files === 1) return void await cluster.peer(id).download(`${FOLDER}/0`);
      const { failed } = await cluster.peer(id).downloadFolder(FOLDER);
      if (failed.length > 0) throw new Error(`A download of ${id} failed: ${failed[0]!.why}`);
    }),
  );
  const { user, system } = process.cpuUsage(cpuAtStart);
  const chunks = (peers - 1) * files * countChunks(bytes / files);
  const sent = cluster.peers.reduce((sum, id) => sum + traffic.sentBy(id), 0);
  return {
    ms: cluster.time.now() - startedAt,
    cpuMs: (user + system) / 1_000,
    peakBytes: process.resourceUsage().maxRSS * 1_024,
    ...(runtime === "simulation" && {
      traffic: {
        ownerCopies: traffic.sentBy(OWNER) / bytes,
        wasted: Math.max(0, sent / (bytes * (peers - 1)) - 1),
        requestsPerChunk: traffic.requests.length / chunks,
      },
    }),
  };
}
