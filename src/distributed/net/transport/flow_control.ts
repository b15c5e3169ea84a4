// Flow control. Limits the bytes in flight on a connection, so that file data never delays
// heartbeats for long.

import type { Stream } from "@libp2p/interface";

/** The initial receive window of a stream, which both ends assume. */
export const INITIAL_WINDOW_BYTES: number = 2 ** 18;
/** The minimum duration of a throughput sample, because data arrives in bursts. */
const MIN_SAMPLE_MS = 50;

/** The internal fields of a yamux stream that control its receive window. */
interface YamuxWindow {
  /**
   * The size in bytes that the receive window will have after the next window update. The next
   * field, `recvWindowCapacity`, is the unused part of the current window.
   */
  recvWindow: number;
  readonly recvWindowCapacity: number;
  /** The limit up to which the stream grows `recvWindow` by itself. */
  maxStreamWindowSize: number;
  /**
   * Grants the sender more window. Undefined if the installed yamux version lacks this method, in
   * which case yamux's own flow control applies.
   */
  sendWindowUpdate?(): void;
}

/**
 * Makes `stream` send a window update only when half of the window is used. By default, it sends
 * one after every message, which doubles the number of packets.
 *
 * @param window the window size, which is read again at each update
 */
export function batchWindowUpdates(stream: Stream, window: { readonly bytes: number }): void {
  const granting = stream as unknown as YamuxWindow;
  const grant = granting.sendWindowUpdate?.bind(stream);
  if (grant === undefined) return;
  granting.sendWindowUpdate = () => {
    if (granting.recvWindowCapacity > window.bytes / 2) return;
    granting.recvWindow = window.bytes;
    granting.maxStreamWindowSize = window.bytes;
    grant();
  };
  granting.sendWindowUpdate();
}

/**
 * Batches the receive window updates of `stream` like {@linkcode batchWindowUpdates}, and also
 * adapts the window size to the measured throughput and round-trip time.
 *
 * @param ping pings the other end. The reply queues behind all data in flight, so its delay is the
 * round-trip time under the current load.
 */
export function useAdaptiveWindow(stream: Stream, ping: () => Promise<unknown>): void {
  const window = new AdaptiveWindow(INITIAL_WINDOW_BYTES);
  let receivedBytes = 0;
  let measuring = false;
  const measure = async (): Promise<void> => {
    [receivedBytes, measuring] = [0, true];
    const startedAt = performance.now();
    // The ping failed, so the connection is dead. Stop measuring.
    if (!await ping().then(() => true, () => false)) return;
    const took = performance.now() - startedAt;
    await new Promise((resolve) => setTimeout(resolve, Math.max(0, MIN_SAMPLE_MS - took)));
    window.addSample(took, receivedBytes, performance.now() - startedAt);
    measuring = false;
  };
  stream.addEventListener("message", ({ data }) => {
    receivedBytes += data.byteLength;
    if (!measuring) void measure();
  });
  batchWindowUpdates(stream, window);
  // Measure the idle round-trip time before any data arrives.
  void measure();
}

/** The target for how long a small message waits behind data in flight. */
const TARGET_QUEUE_DELAY_MS = 75;
const WINDOW_LIMITS_BYTES = { least: 2 ** 14, most: 2 ** 24 };
/**
 * If at most this many bytes arrive during a round-trip measurement, the connection counts as idle,
 * and the measurement becomes the baseline round-trip time.
 */
const IDLE_SAMPLE_BYTES = 2 * WINDOW_LIMITS_BYTES.least;

/**
 * Sizes the receive window for file data, so that other messages queue behind that data for only
 * about `TARGET_QUEUE_DELAY_MS`. The window is the measured throughput multiplied by the sum of
 * that delay and the idle round-trip time.
 */
export class AdaptiveWindow {
  bytes: number;
  /** The round-trip time of the idle connection, in milliseconds. */
  #idleRoundTripMs = Infinity;

  /** `first` is the initial window size in bytes. */
  constructor(first: number) {
    this.bytes = first;
  }

  /**
   * Adjusts the window after a measurement.
   *
   * @param roundTripMs the round-trip time under the current load, in milliseconds
   * @param receivedBytes the bytes received during the sample
   * @param durationMs the duration of the sample in milliseconds, which must be above 0
   */
  addSample(roundTripMs: number, receivedBytes: number, durationMs: number): void {
    this.#idleRoundTripMs = receivedBytes <= IDLE_SAMPLE_BYTES
      ? roundTripMs
      : Math.min(this.#idleRoundTripMs, roundTripMs);
    const longest = this.#idleRoundTripMs + TARGET_QUEUE_DELAY_MS;
    const deliverableBytes = receivedBytes / durationMs * longest;
    // Do not shrink the window while the round-trip time is within the target. Low throughput may
    // then only mean that the sender has little data to send.
    if (roundTripMs <= longest && deliverableBytes <= this.bytes) return;
    // Change the window by at most a factor of 2, because a single sample can be an outlier.
    const next = clamp(this.bytes / 2, deliverableBytes, this.bytes * 2);
    this.bytes = Math.round(clamp(WINDOW_LIMITS_BYTES.least, next, WINDOW_LIMITS_BYTES.most));
  }
}

function clamp(least: number, value: number, most: number): number {
  return Math.min(Math.max(least, value), most);
}
