import { join } from "node:path";
import process from "node:process";
import { timersOf } from "../../src/distributed/election/mod.ts";
import { type Cluster, createCluster } from "../../src/p2p/cluster/mod.ts";
import {
  COMMON_FILES,
  downloadEverywhere,
  failOver,
  recoverFromPartition,
} from "../../test/support/large_cluster.ts";
import { startBareWorker } from "../support/bare_worker.ts";
import { runSelectedParts } from "../harness/parts.ts";
import type { Row, Section } from "../harness/section.ts";
import { tempFolder } from "../support/temp_folder.ts";

const SIZES = [20, 50, 100];
/** The wait after the start. 100 threads need about 15 seconds to open links and collect garbage. */
const WARM_UP_MS = 20_000;
const IDLE_MS = 3_000;
/** The wait after the failover, during which the crashed peer returns. */
const RESTART_WAIT_MS = 2_000;

/** Measures one run of an ordinary experiment for each size of cluster, on real threads. */
export const largeClusters: Section = {
  name: "large-clusters",
  title: "20, 50 and 100 peers with the profile scaled (use `--part 100` for one size)",
  async run(report) {
    const parts = Object.fromEntries(SIZES.map((peers) => [peers, () => measureSize(peers)]));
    return { rows: await runSelectedParts(report, parts) };
  },
};

async function measureSize(peers: number): Promise<Row[]> {
  const bareMs = await timeEmptyWorkers(peers + 1);
  await using temp = await tempFolder();
  const folder = join(temp.path, "run");
  const startedAt = performance.now();
  await using cluster = await createCluster({
    peers,
    profile: "scaled",
    files: COMMON_FILES,
    folder,
  });
  await cluster.tracker();
  const startMs = performance.now() - startedAt;
  const start: Row = {
    name: "until a tracker is elected",
    value: startMs,
    unit: "ms",
    reference: { name: `${peers + 1} empty workers`, value: bareMs },
    ratios: [startMs / bareMs],
    aim: "<= 2",
  };
  const rows = [start, ...await measureWithoutFaults(cluster), ...await measureFaults(cluster)];
  return rows.map((row) => ({ ...row, name: `${peers} peers, ${row.name}` }));
}

async function timeEmptyWorkers(count: number): Promise<number> {
  const startedAt = performance.now();
  const workers = await Promise.all(
    Array.from({ length: count }, () => startBareWorker("empty.ts")),
  );
  const ms = performance.now() - startedAt;
  await Promise.all(workers.map((worker) => worker.terminate()));
  return ms;
}

async function measureWithoutFaults(cluster: Cluster): Promise<Row[]> {
  let elections = 0;
  using _wins = cluster.on("election.win", () => elections++);
  await cluster.time.sleep(WARM_UP_MS);
  const before = process.cpuUsage();
  await cluster.time.sleep(IDLE_MS);
  const { user, system } = process.cpuUsage(before);
  const { rss } = process.memoryUsage();
  const downloadMs = await downloadEverywhere(cluster);
  await cluster.tracker();
  return [
    { name: "idle CPU time per second", value: (user + system) / IDLE_MS, unit: "ms" },
    { name: "memory of the idle process", value: rss, unit: "B" },
    { name: "all download one small file", value: downloadMs, unit: "ms" },
    { name: "elections without a fault", value: elections, unit: "" },
  ];
}

async function measureFaults(cluster: Cluster): Promise<Row[]> {
  const { timeoutMin } = timersOf({ profile: "scaled", peers: cluster.peers.length });
  const failoverMs = await failOver(cluster);
  await cluster.time.sleep(RESTART_WAIT_MS);
  return [
    {
      name: "failover",
      value: failoverMs,
      unit: "ms",
      reference: { name: "minimum election timeout", value: timeoutMin },
      ratios: [failoverMs / timeoutMin],
    },
    { name: "recovery from a partition", value: await recoverFromPartition(cluster), unit: "ms" },
  ];
}
