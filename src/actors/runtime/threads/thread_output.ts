// Keeps a worker thread's stdout and stderr from losing their last lines on Node.
//
// Node sends a worker's next write only after the main thread has confirmed the previous one, so a
// thread that ends or blocks in between loses the rest. A thread therefore posts each write at once
// to its parent port, which Node empties even after a termination. To limit a flood, the main thread
// counts the printed bytes in shared memory, which the thread can read without yielding.

import { Buffer } from "node:buffer";
import process from "node:process";
import { parentPort, type Worker } from "node:worker_threads";
import { unrefTimeout } from "./clock.ts";
import { BUFFERS_THREAD_OUTPUT } from "./portability.ts";

const KEY = "troupe.output";
/** If more than this is unprinted, a stream buffers its writes, so that its backpressure works. */
const MAX_UNPRINTED_BYTES = 2 ** 20;
/** Each unprinted write is a message, which costs the main thread more than a part of a batch. */
const MAX_UNPRINTED_WRITES = 4_096;
/** How often a stream that buffers its writes checks whether the main thread has caught up. */
const POLL_INTERVAL_MS = 5;

const STREAMS = ["stdout", "stderr"] as const;

type StreamName = (typeof STREAMS)[number];
/** UTF-8 text, or bytes. */
type Chunk = string | Uint8Array;

interface Output {
  readonly [KEY]: StreamName;
  readonly chunks: readonly Chunk[];
}

/** For stdout and stderr, the number of a thread's bytes that the main thread has printed. */
export type PrintedBytes = BigInt64Array;

/** Returns `undefined` if the runtime's threads print by themselves. */
export function allocatePrintedBytes(): PrintedBytes | undefined {
  if (!BUFFERS_THREAD_OUTPUT) return undefined;
  return new BigInt64Array(new SharedArrayBuffer(STREAMS.length * BigInt64Array.BYTES_PER_ELEMENT));
}

/** Prints the output of `worker`. Call this function as soon as the worker is created. */
export function collectOutput(worker: Worker, printed: PrintedBytes): void {
  // Node pipes these streams to the process's own, and pauses them while those are full.
  for (const [index, name] of STREAMS.entries()) {
    worker[name].on("data", (chunk: Chunk) => {
      Atomics.add(printed, index, BigInt(Buffer.byteLength(chunk)));
    });
  }
  worker.on("message", (message: Partial<Output> | undefined) => {
    const name = message?.[KEY];
    if (name === undefined) return;
    for (const chunk of (message as Output).chunks) worker[name].push(chunk);
  });
}

/** Makes this worker thread send each write at once, unless the main thread is far behind. */
export function sendOutputAtOnce(printed: PrintedBytes): void {
  for (const [index, name] of STREAMS.entries()) {
    replaceWriter(name, new UnprintedWrites(() => Number(Atomics.load(printed, index))));
  }
}

function replaceWriter(name: StreamName, unprinted: UnprintedWrites): void {
  const stream = process[name];
  let isExiting = false;
  /** Lets the stream pass on its next writes. */
  let release: (() => void) | undefined;
  const releaseUnlessFull = (): void => {
    if (!isExiting && unprinted.isFull()) {
      unrefTimeout(releaseUnlessFull, POLL_INTERVAL_MS);
      return;
    }
    const done = release;
    release = undefined;
    done?.();
  };
  stream._writev = (writes, done) => {
    const chunks = writes.map(toTextOrBytes);
    parentPort?.postMessage({ [KEY]: name, chunks } satisfies Output);
    unprinted.add(chunks.reduce((bytes, chunk) => bytes + Buffer.byteLength(chunk), 0));
    release = done;
    releaseUnlessFull();
  };
  // Node would report the end on another port, where it could overtake the last writes.
  stream._final = (done) => done();
  process.on("exit", () => {
    isExiting = true;
    releaseUnlessFull();
  });
}

function toTextOrBytes({ chunk, encoding }: { chunk: Chunk; encoding: BufferEncoding }): Chunk {
  if (typeof chunk === "string" && encoding === "utf8") return chunk;
  // A message would copy the whole buffer behind a view, such as the pool of small buffers.
  return new Uint8Array(typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk);
}

/** The writes of one stream that were sent to the main thread, and that it has not printed yet. */
export class UnprintedWrites {
  readonly #readPrintedBytes: () => number;
  /** The position in the stream at which each write ends. */
  readonly #ends: number[] = [];
  #sentBytes = 0;

  constructor(readPrintedBytes: () => number) {
    this.#readPrintedBytes = readPrintedBytes;
  }

  add(bytes: number): void {
    this.#sentBytes += bytes;
    this.#ends.push(this.#sentBytes);
  }

  isFull(): boolean {
    const printedBytes = this.#readPrintedBytes();
    while ((this.#ends[0] ?? Infinity) <= printedBytes) this.#ends.shift();
    return this.#ends.length >= MAX_UNPRINTED_WRITES ||
      this.#sentBytes - printedBytes >= MAX_UNPRINTED_BYTES;
  }
}
