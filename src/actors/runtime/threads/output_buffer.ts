// Carries a worker thread's output to the main thread, without a message for each write.
//
// The thread appends to a page of shared memory, which survives the thread's termination, and wakes
// the main thread unless it has been woken already. If the page is full, or the next write is for the
// other stream, the thread posts a copy of the page and reuses it. The thread therefore never waits.

import { Buffer } from "node:buffer";

const PAGE_BYTES = 2 ** 16;

/** The index of the word that holds the page's number, stream and length. */
const STATE = 0;
/** The index of the word that is 1 while a wake-up call is on its way. */
const IS_WOKEN = 1;
const HEADER_BYTES = 2 * BigInt64Array.BYTES_PER_ELEMENT;

/** 0 for stdout, and 1 for stderr. */
export type StreamIndex = 0 | 1;

/** A finished page, which the main thread may have read in part, or `null` for a wake-up call. */
export type OutputMessage = { readonly stream: StreamIndex; readonly bytes: Uint8Array } | null;

interface PageState {
  readonly page: number;
  readonly stream: StreamIndex;
  readonly length: number;
}

function packState({ page, stream, length }: PageState): bigint {
  return BigInt((page * 2 + stream) * (PAGE_BYTES + 1) + length);
}

function unpackState(packed: bigint): PageState {
  const rest = Math.floor(Number(packed) / (PAGE_BYTES + 1));
  const length = Number(packed) % (PAGE_BYTES + 1);
  return { page: Math.floor(rest / 2), stream: rest % 2 as StreamIndex, length };
}

/** Allocates the memory that an {@linkcode OutputWriter} shares with its {@linkcode OutputReader}. */
export function allocateOutputPage(): SharedArrayBuffer {
  return new SharedArrayBuffer(HEADER_BYTES + PAGE_BYTES);
}

/** The worker thread's end. */
export class OutputWriter {
  readonly #header: BigInt64Array;
  readonly #bytes: Buffer;
  readonly #post: (message: OutputMessage) => void;
  #state: PageState = { page: 0, stream: 0, length: 0 };

  constructor(memory: SharedArrayBuffer, post: (message: OutputMessage) => void) {
    this.#header = new BigInt64Array(memory, 0, 2);
    this.#bytes = Buffer.from(memory, HEADER_BYTES);
    this.#post = post;
  }

  /** Writes text as UTF-8, and returns the number of bytes. A chunk is never split. */
  write(stream: StreamIndex, chunk: string | Uint8Array): number {
    const size = Buffer.byteLength(chunk);
    const { stream: previous, length: used } = this.#state;
    if (used > 0 && (stream !== previous || used + size > PAGE_BYTES)) {
      this.#finishPage(previous, this.#bytes.subarray(0, used));
    }
    if (size > PAGE_BYTES) {
      this.#finishPage(stream, typeof chunk === "string" ? Buffer.from(chunk) : chunk);
      return size;
    }
    const { page, length } = this.#state;
    if (typeof chunk === "string") this.#bytes.write(chunk, length);
    else this.#bytes.set(chunk, length);
    this.#publish({ page, stream, length: length + size });
    if (Atomics.exchange(this.#header, IS_WOKEN, 1n) === 0n) this.#post(null);
    return size;
  }

  /** Posts first, so that a termination between the two steps loses nothing. */
  #finishPage(stream: StreamIndex, bytes: Uint8Array): void {
    // A message would share or copy the whole buffer behind a view.
    this.#post({ stream, bytes: new Uint8Array(bytes) });
    this.#publish({ page: this.#state.page + 1, stream, length: 0 });
  }

  #publish(state: PageState): void {
    this.#state = state;
    Atomics.store(this.#header, STATE, packState(state));
  }
}

/** The main thread's end. */
export class OutputReader {
  readonly #header: BigInt64Array;
  readonly #bytes: Uint8Array;
  readonly #print: (stream: StreamIndex, bytes: Uint8Array) => void;
  #page = 0;
  /** The number of bytes of that page which have been printed. */
  #offset = 0;

  constructor(memory: SharedArrayBuffer, print: (stream: StreamIndex, bytes: Uint8Array) => void) {
    this.#header = new BigInt64Array(memory, 0, 2);
    this.#bytes = new Uint8Array(memory, HEADER_BYTES);
    this.#print = print;
  }

  /** Must receive all of the writer's messages, in order. */
  receive(message: OutputMessage): void {
    if (message === null) Atomics.store(this.#header, IS_WOKEN, 0n);
    else {
      const rest = message.bytes.subarray(this.#offset);
      this.#page++;
      this.#offset = 0;
      if (rest.length > 0) this.#print(message.stream, rest);
    }
    this.#readOpenPage();
  }

  /** If the writer has moved to a later page, even during the copy, a message is on its way. */
  #readOpenPage(): void {
    const { page, stream, length } = this.#loadState();
    if (page !== this.#page || length === this.#offset) return;
    const bytes = this.#bytes.slice(this.#offset, length);
    if (this.#loadState().page !== page) return;
    this.#offset = length;
    this.#print(stream, bytes);
  }

  #loadState(): PageState {
    return unpackState(Atomics.load(this.#header, STATE));
  }
}
