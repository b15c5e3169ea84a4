import type { WorkerOptions } from "node:worker_threads";
import { Worker } from "node:worker_threads";
import { moduleUrl } from "../../src/actor.ts";

/**
 * Starts a plain worker for a module in `bench/fixtures/`. Resolves when the worker sends its first
 * message.
 */
export function startBareWorker(fixture: string, options: WorkerOptions = {}): Promise<Worker> {
  const worker = new Worker(moduleUrl(`../fixtures/${fixture}`, import.meta.url), options);
  return new Promise((resolve, reject) => {
    worker.once("message", () => resolve(worker));
    worker.once("error", reject);
  });
}
