import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { Worker } from "node:worker_threads";

const CODE = `
  const { utimesSync } = require("node:fs");
  const { parentPort, workerData } = require("node:worker_threads");
  setInterval(() => utimesSync(workerData, new Date(), new Date()), 5);
  parentPort.postMessage("beats");`;

/**
 * Has a cluster of 0.13.0 in another container own a folder by its `file`, for which it gives signs of life
 * until its disposal.
 */
export async function foreignOwner(file: string): Promise<AsyncDisposable> {
  writeFileSync(file, "1\nelsewhere pid:[1]\n");
  const owner = new Worker(CODE, { eval: true, workerData: file });
  await once(owner, "message");
  return { [Symbol.asyncDispose]: async () => void await owner.terminate() };
}
