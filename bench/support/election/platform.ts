import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
import { startBareWorker } from "../bare_worker.ts";
import { median } from "../../../test/support/statistics.ts";
import { tempFolder } from "../temp_folder.ts";

/** The median costs of this machine that no election can avoid, in milliseconds. */
export interface PlatformCosts {
  /** The latency of a message to a sleeping thread, measured as half a round trip. */
  readonly oneWay: number;
  /** The duration of a small durable write in a thread that has just woken up. */
  readonly write: number;
}

const ROUNDS = 60;
/** How long both threads sleep before each round, as peers do between heartbeats. */
const SLEEP_MS = 20;

/** Measures the message latency and the durable write time with plain workers, without troupe. */
export async function measurePlatform(): Promise<PlatformCosts> {
  await using folder = await tempFolder();
  const worker = await startBareWorker("waiter.ts");
  const ask = async (folder?: string): Promise<number> => {
    worker.postMessage(folder);
    const [milliseconds] = await once(worker, "message");
    return milliseconds as number;
  };
  const latencies: number[] = [];
  const writes: number[] = [];
  while (latencies.length < ROUNDS) {
    await setTimeout(SLEEP_MS);
    const startedAt = performance.now();
    await ask();
    latencies.push((performance.now() - startedAt) / 2);
    await setTimeout(SLEEP_MS);
    writes.push(await ask(folder.path));
  }
  await worker.terminate();
  return { oneWay: median(latencies), write: median(writes) };
}
