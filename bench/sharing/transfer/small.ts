import { execFile } from "node:child_process";
import { mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { createCluster } from "../../../src/p2p/cluster/mod.ts";
import { compare, runRounds } from "../../harness/rounds.ts";
import type { Row } from "../../harness/section.ts";
import { median } from "../../../test/support/statistics.ts";
import { cpuPerFile, hasRsync, measureCost, measureRate, measureRsyncRate } from "./tools.ts";
import { waitForHolders, writeSmallFiles } from "./test_files.ts";

const run = promisify(execFile);

const ROUNDS = 3;
const RSYNC = "rsync -a, sync";
const FILE_BYTES = 4_096;
const LATENCY_SAMPLES = 20;

/**
 * Measures the download rate for a folder of many small files, and the latency for a single file.
 */
export async function measureSmallFiles(folder: string, count: number): Promise<Row[]> {
  const shared = join(folder, "shared");
  const own = join(shared, "peer-1", "many");
  await writeSmallFiles(own, count, FILE_BYTES);
  await using cluster = await createCluster({
    peers: 2,
    shared,
    folder: join(folder, "run"),
    downloads: join(folder, "downloads"),
  });
  const last = `many/${Math.floor((count - 1) / 100)}/${count - 1}.bin`;
  await waitForHolders(cluster, last, 1);
  const peer = cluster.peer(2);
  const copy = join(folder, "copy");
  const fetched = join(cluster.folders(2).downloads, "many");
  const discarded = join(folder, "aside");
  await mkdir(discarded);
  let measures = 0;
  // Move the files instead of deleting them. ext4 avoids reusing recently freed inodes, so deleting
  // thousands of files slows down file creation for several seconds.
  const setAside = (path: string): Promise<void> =>
    rename(path, join(discarded, String(measures++)));
  const rsync = async (): Promise<number> =>
    await measureRsyncRate(count, `${own}/`, copy).finally(() => setAside(copy));
  const withRsync = await hasRsync();
  const cpu: number[] = [];
  const results = await runRounds<string>(ROUNDS, {
    peer: async () => {
      const download = async (): Promise<void> => {
        const { files, failed } = await peer.downloadFolder("many");
        if (files !== count) {
          throw new Error(`Only ${files} files were downloaded: ${failed[0]?.why}`);
        }
      };
      let rate = NaN;
      // The CPU time includes the announcement of the copies, which the download does not await.
      const cost = await measureCost(async () => {
        rate = await measureRate(count, download);
        await waitForHolders(cluster, last, 2);
      }, false);
      cpu.push(cost.cpu);
      await setAside(fetched);
      await peer.refresh();
      // Flush the pending writes, so that the next contestant's sync does not pay for them.
      await run("sync", ["-f", discarded]);
      return rate;
    },
    ...(withRsync && { [RSYNC]: rsync }),
    "cp -r": async () => {
      const rate = await measureRate(count, async () => void await run("cp", ["-r", own, copy]));
      await run("sync", ["-f", copy]);
      await setAside(copy);
      return rate;
    },
    "cp -r, sync": async () => {
      const rate = await measureRate(count, async () => {
        await run("cp", ["-r", own, copy]);
        await run("sync", ["-f", copy]);
      });
      await setAside(copy);
      return rate;
    },
  }, 0);
  const first: number[] = [];
  for (let i = 0; i < LATENCY_SAMPLES; i++) {
    const startedAt = performance.now();
    await peer.download(`many/0/${i}.bin`);
    first.push(performance.now() - startedAt);
  }
  return [
    {
      name: `${count} files of 4 KiB`,
      unit: "/s",
      ...compare(results, "peer", "cp -r, sync", "cp -r, sync"),
      aim: ">= 2 k/s",
    },
    ...(withRsync
      ? [
        {
          name: "",
          unit: "/s",
          ...compare(results, "peer", RSYNC, RSYNC),
          aim: ">= 0.8",
        } as const,
      ]
      : []),
    cpuPerFile(cpu, count),
    {
      name: "the same, against cp without a sync",
      unit: "/s",
      ...compare(results, "peer", "cp -r", "cp -r"),
      aim: ">= 0.5 x",
    },
    {
      name: "one file of 4 KiB, from request to saved file",
      unit: "ms",
      value: median(first),
      samples: first,
    },
  ];
}
