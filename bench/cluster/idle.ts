import { join } from "node:path";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import type { MessagePort, Worker } from "node:worker_threads";
import { MessageChannel } from "node:worker_threads";
import { createCluster } from "../../src/p2p/cluster/mod.ts";
import { PROFILES } from "../../src/distributed/election/mod.ts";
import { startBareWorker } from "../support/bare_worker.ts";
import { tempFolder } from "../support/temp_folder.ts";

/** The time to wait before measuring, so that JIT compilation after startup has finished. */
const SETTLE_MS = 5_000;
const MEASUREMENT_MS = 5_000;

/** Returns the CPU time that an idle cluster uses, in milliseconds per second. */
export async function measureIdleCluster(peers: number): Promise<number> {
  await using folder = await tempFolder();
  await using cluster = await createCluster({ peers, folder: join(folder.path, "run") });
  await cluster.tracker();
  return await measureCpuPerSecond();
}

/**
 * Returns the baseline for `measureIdleCluster`: the CPU milliseconds per second of `count` plain
 * workers, where one worker sends heartbeats and the others reply.
 */
export async function measureIdleWorkers(count: number): Promise<number> {
  const channels = Array.from({ length: count - 1 }, () => new MessageChannel());
  const start = (ports: MessagePort[], every?: number): Promise<Worker> =>
    startBareWorker("heartbeats.ts", {
      workerData: { ports, every },
      transferList: ports,
    });
  const workers = await Promise.all([
    ...channels.map(({ port1 }) => start([port1])),
    start(channels.map(({ port2 }) => port2), PROFILES.default.heartbeat),
  ]);
  const time = await measureCpuPerSecond();
  await Promise.all(workers.map((worker) => worker.terminate()));
  return time;
}

async function measureCpuPerSecond(): Promise<number> {
  await setTimeout(SETTLE_MS);
  const [before, startedAt] = [process.cpuUsage(), performance.now()];
  await setTimeout(MEASUREMENT_MS);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / (performance.now() - startedAt);
}
