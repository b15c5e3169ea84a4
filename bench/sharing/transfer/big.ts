import { link, mkdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Cluster } from "../../../src/p2p/cluster/mod.ts";
import { createCluster } from "../../../src/p2p/cluster/mod.ts";
import type { Measure } from "../../harness/rounds.ts";
import { compare, runRounds } from "../../harness/rounds.ts";
import type { Row } from "../../harness/section.ts";
import { median } from "../../../test/support/statistics.ts";
import { timePlainCopyLoop } from "./plain_loop.ts";
import { measureDiskWriteRate } from "./disk_rate.ts";
import type { ResourceCost } from "./tools.ts";
import {
  findHashTool,
  hasRsync,
  measureCost,
  measureCpRate,
  measureRate,
  measureRsyncRate,
  perGiB,
  syncFile,
} from "./tools.ts";
import { warmMemory } from "./warm_memory.ts";
import { MIB, waitForHolders, writeLargeFile } from "./test_files.ts";

const ROUNDS = 3;
const HOLDERS = 3;
const FILE_NAME = "big.bin";
const RSYNC = "rsync -a, sync";
const TOGETHER = "3 downloaders together";

/**
 * Measures the download of one large file from one peer, from three peers, and to three peers at
 * once. The baselines are copy and hash tools, and a minimal two-worker loop.
 */
export async function measureLargeFile(folder: string, size: number): Promise<Row[]> {
  const shared = join(folder, "shared");
  const file = join(shared, "peer-1", FILE_NAME);
  await writeLargeFile(file, size);
  for (let holder = 2; holder <= HOLDERS; holder++) {
    const path = join(shared, `peer-${holder}`, FILE_NAME);
    await mkdir(dirname(path), { recursive: true });
    await link(file, path);
  }
  await using cluster = await createCluster({
    peers: HOLDERS + 3,
    shared,
    folder: join(folder, "run"),
  });
  await waitForHolders(cluster, FILE_NAME, HOLDERS);

  const copy = join(folder, "copy");
  const costs: Record<"peer" | "loop", ResourceCost[]> = { peer: [], loop: [] };
  const one = { holder: "peer-1" };
  const contestants: Record<string, Measure> = {
    peer: () =>
      measureRate(size, async () => {
        costs.peer.push(await measureCost(() => downloadLargeFile(cluster, [4], one)));
      }),
    "3 holders": () => measureRate(size, () => downloadLargeFile(cluster, [4], {})),
    [TOGETHER]: () => measureRate(3 * size, () => downloadLargeFile(cluster, [4, 5, 6], one)),
    cp: () => measureCpRate(size, file, copy),
    "the disk alone": () => measureDiskWriteRate(size, copy),
    "plain loop": async () => {
      let ms = NaN;
      costs.loop.push(
        await measureCost(async () => void (ms = await timePlainCopyLoop(file, copy, size))),
      );
      await rm(copy);
      return size / ms * 1e3;
    },
    "plain loop + sync": async () => {
      const ms = await timePlainCopyLoop(file, copy, size);
      const rate = await measureRate(size, () => syncFile(copy), ms);
      await rm(copy);
      return rate;
    },
  };
  const hash = await findHashTool();
  if (hash !== undefined) {
    contestants[`cp + ${hash[0]}`] = () => measureCpRate(size, file, copy, [hash]);
    contestants[`cp, sync + ${hash[0]}`] = () => measureCpRate(size, file, copy, [["sync"], hash]);
  }
  if (await hasRsync()) {
    contestants[RSYNC] = () => measureRsyncRate(size, file, copy).finally(() => rm(copy));
  }
  // Delete the downloads after each measurement, so that the next round downloads the file again.
  const clean = (name: string, measure: Measure): Measure => async () => {
    await warmMemory(join(folder, "held"), size + (name === TOGETHER ? 3 * size : size));
    const value = await measure();
    await deleteDownloads(cluster, [4, 5, 6]);
    return value;
  };
  const cleaned = Object.fromEntries(
    Object.entries(contestants).map(([name, measure]) => [name, clean(name, measure)]),
  );
  const results = await runRounds(ROUNDS, cleaned, 1);
  const against = (own: string, other: string, aim?: string): Row => ({
    name: other === "plain loop"
      ? `one file of ${size / MIB} MiB, ${own === "peer" ? "1 holder" : own}`
      : "",
    unit: "B/s",
    ...compare(results, own, other, other),
    ...(aim !== undefined && { aim }),
  });
  const rows = [against("peer", "plain loop", ">= 0.9")];
  rows.push(against("peer", "plain loop + sync"), against("peer", "the disk alone"));
  if (hash !== undefined) {
    rows.push(against("peer", `cp + ${hash[0]}`, hash[0] === "openssl" ? ">= 1" : undefined));
    rows.push(against("peer", `cp, sync + ${hash[0]}`));
  }
  if (RSYNC in contestants) rows.push(against("peer", RSYNC, ">= 1"));
  rows.push(against("peer", "cp"), against("3 holders", "plain loop"));
  rows.push(against(TOGETHER, "plain loop"));
  const cpu = (of: readonly ResourceCost[]): number[] =>
    of.slice(1).map((cost) => perGiB(cost.cpu, size));
  rows.push({
    name: "CPU seconds per GiB",
    unit: "",
    value: median(cpu(costs.peer)),
    reference: { name: "plain loop", value: median(cpu(costs.loop)) },
    ratios: cpu(costs.peer).map((value, i) => value / cpu(costs.loop)[i]!),
  }, {
    name: "memory above idle, both peers",
    unit: "B",
    value: Math.max(...costs.peer.map(({ memory }) => memory)),
    samples: costs.peer.map(({ memory }) => memory),
    aim: "<= 128 MiB",
  });
  return rows;
}

/** Measures only the download of one large file from one holder, against the plain loop. */
export async function measureLargeFileBriefly(folder: string, size: number): Promise<Row> {
  const shared = join(folder, "shared");
  const file = join(shared, "peer-1", FILE_NAME);
  const copy = join(folder, "copy");
  await writeLargeFile(file, size);
  await using cluster = await createCluster({ peers: 2, shared, folder: join(folder, "run") });
  await waitForHolders(cluster, FILE_NAME, 1);
  const warm = (): Promise<void> => warmMemory(join(folder, "held"), 2 * size);
  const results = await runRounds(ROUNDS, {
    async peer() {
      await warm();
      return await measureRate(size, () => downloadLargeFile(cluster, [2], {})).finally(() =>
        deleteDownloads(cluster, [2])
      );
    },
    async loop() {
      await warm();
      return size / await timePlainCopyLoop(file, copy, size).finally(() => rm(copy)) * 1e3;
    },
  });
  return {
    name: `one file of ${size / MIB} MiB`,
    unit: "B/s",
    ...compare(results, "peer", "loop", "plain loop"),
    aim: ">= 0.8",
  };
}

async function downloadLargeFile(
  cluster: Cluster,
  peers: readonly number[],
  options: { readonly holder?: string },
): Promise<void> {
  await Promise.all(peers.map((peer) => cluster.peer(peer).download(FILE_NAME, options)));
}

async function deleteDownloads(cluster: Cluster, peers: readonly number[]): Promise<void> {
  for (const peer of peers) {
    await rm(join(cluster.folders(peer).downloads, FILE_NAME), { force: true });
    await cluster.peer(peer).refresh();
  }
}
