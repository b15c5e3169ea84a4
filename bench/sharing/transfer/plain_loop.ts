import { once } from "node:events";
import type { MessagePort } from "node:worker_threads";
import { MessageChannel, Worker } from "node:worker_threads";
import { moduleUrl } from "../../../src/actor.ts";

/** The `workerData` of the reader or the writer in the baseline copy loop. */
export interface LoopWorkerData {
  readonly role: "reader" | "writer";
  readonly path: string;
  readonly port: MessagePort;
  readonly size: number;
  readonly chunkSize: number;
  readonly buffers: number;
}

const CHUNK_BYTES = 2 ** 20;
const BUFFERS = 8;

/**
 * Copies a file with two plain workers, as a baseline for downloads. One worker reads chunks and
 * transfers them to the other, which hashes and writes them. Returns the milliseconds from the
 * first request to the last write.
 */
export async function timePlainCopyLoop(from: string, to: string, size: number): Promise<number> {
  const { port1, port2 } = new MessageChannel();
  const rest = { size, chunkSize: CHUNK_BYTES, buffers: BUFFERS };
  const reader = start({ role: "reader", path: from, port: port1, ...rest });
  const writer = start({ role: "writer", path: to, port: port2, ...rest });
  try {
    await Promise.all([once(reader, "message"), once(writer, "message")]);
    const startedAt = performance.now();
    writer.postMessage("go");
    await once(writer, "message");
    return performance.now() - startedAt;
  } finally {
    await Promise.all([reader.terminate(), writer.terminate()]);
  }
}

function start(part: LoopWorkerData): Worker {
  return new Worker(moduleUrl("./loop_worker.ts", import.meta.url), {
    workerData: part,
    transferList: [part.port],
  });
}
