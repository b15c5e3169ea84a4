// What a download knows about one holder: its chunks, its speed and its open requests.

import type { Clock } from "../../../actors/mod.ts";
import { RateMeter } from "../throttles.ts";
import { type HolderView, windowFor } from "./schedule.ts";

/** The state of one holder within a download. */
export class SwarmMember implements HolderView {
  readonly id: string;
  readonly lacks: Set<number> = new Set();
  /** The chunks in `lacks` that the holder has, but whose requests it has returned. */
  readonly returned: Set<number> = new Set();
  readonly rate: RateMeter;
  inFlight = 0;
  delivered = 0;
  bytes = 0;
  /** Set while the holder receives no requests because it reported being busy. */
  backoffTimer: Disposable | undefined;
  busy = 0;
  hasChunkList = false;
  /** The number of `no_chunk` replies since any holder last delivered a chunk. */
  denied = 0;
  isFetchingChunkList = false;
  /** The holder's smoothed response time for a chunk, or undefined before its first chunk. */
  msPerChunk: number | undefined;
  /** The file's chunk size in bytes, or 0 until the manifest has arrived. */
  chunkSize = 0;
  readonly #maxWindow: number;
  readonly #controller = new AbortController();
  /** Every request adds a callback, and a set is much cheaper than listeners on an AbortSignal. */
  readonly #onEnd = new Set<(why: unknown) => void>();

  constructor(id: string, clock: Clock, maxWindow: number) {
    this.id = id;
    this.rate = new RateMeter(clock);
    this.#maxWindow = maxWindow;
  }

  get window(): number {
    if (this.backoffTimer !== undefined) return 0;
    if (this.chunkSize === 0) return 1;
    return windowFor(this.rate.value, this.chunkSize, this.#maxWindow);
  }

  /** Whether the holder is still downloading the file, as far as is known. */
  get isPartial(): boolean {
    return this.lacks.size > this.returned.size;
  }

  /** A signal that is aborted when the holder is dropped or the download ends. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** `ms` is the time from the request to the chunk's arrival. */
  recordChunk(bytes: number, ms: number): void {
    this.delivered++;
    this.bytes += bytes;
    this.rate.add(bytes);
    this.busy = 0;
    this.msPerChunk = this.msPerChunk === undefined ? ms : this.msPerChunk * 0.75 + ms * 0.25;
  }

  /** Calls `fn` when the holder is dropped or the download ends, until the result is disposed. */
  onEnd(fn: (why: unknown) => void): Disposable {
    this.#onEnd.add(fn);
    return { [Symbol.dispose]: () => void this.#onEnd.delete(fn) };
  }

  /** Aborts all open requests to this holder, and cancels its backoff timer. */
  end(why: unknown): void {
    this.backoffTimer?.[Symbol.dispose]();
    this.#controller.abort(why);
    for (const fn of [...this.#onEnd]) fn(why);
  }
}
