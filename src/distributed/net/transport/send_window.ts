// Decides how much file data a connection may have in flight. The rest waits in the sender's
// memory, where heartbeats and other messages can overtake it.

import { JitterMeter, type Load } from "./jitter.ts";

/** The target for how long a small message waits behind data in flight. */
export const TARGET_QUEUE_DELAY_MS = 75;
export const MAX_WINDOW_BYTES: number = 2 ** 24;
/** The smallest window. The sending connections divide it, because they may share a slow line. */
const MIN_TOTAL_WINDOW_BYTES = 2 ** 14;
const MIN_FRAME_BYTES = 2 ** 12;
/** A window is sent and confirmed in this many frames, so that a distant sender never pauses. */
const FRAMES_PER_WINDOW = 8;
/** The limits of the factor by which a window changes in one round trip. */
const CHANGE_PER_ROUND_TRIP = { least: 0.5, most: 4 };
/** A delay that remains at this fraction of the window is not caused by the connection itself. */
const FUTILE_SHRINK = 0.25;
/** Frames that are sent within this time count as one burst. */
const BURST_MS = 2;
/** After this time without data, the line may be slower or busier, so the window starts over. */
const IDLE_MS = 5_000;
/** A small window restarts if its echoes stay late for longer than both of these durations. */
const RESTART_AFTER = { ms: 2_000, roundTrips: 8 };

/** Sends a window's signals to the other end of its connection. */
export interface Signals {
  sendMarker(): void;
  /** Reports a restart, because the cause may be other senders to the same machine. */
  reportRestart(): void;
}

/** A ping that follows data. Its echo confirms that the data has arrived. */
interface Marker {
  /** The total number of bytes sent before the marker. */
  readonly position: number;
  readonly sentAt: number;
  /** The bytes in flight, the window, and the bytes of the current burst, all at `sentAt`. */
  readonly load: Load;
  readonly windowBytes: number;
  readonly burstBytes: number;
}

/** The windows of all connections of one machine, which may share a line. */
export class Uplink {
  /** The windows that await the echo of a marker. */
  readonly sending: Set<SendWindow> = new Set();
  readonly #startBytes: number;

  /** @param startBytes the window of a new or idle connection. Default: the smallest window. */
  constructor(startBytes: number = 0) {
    this.#startBytes = startBytes;
  }

  get startWindowBytes(): number {
    return Math.max(this.#startBytes, this.minWindowBytes);
  }

  get inFlightBytes(): number {
    return [...this.sending].reduce((sum, window) => sum + window.inFlightBytes, 0);
  }

  get minWindowBytes(): number {
    const share = MIN_TOTAL_WINDOW_BYTES / Math.max(1, this.sending.size);
    return Math.max(MIN_FRAME_BYTES, Math.floor(share));
  }

  /**
   * Handles a delay that persists although one window has shrunk. The cause is either a
   * longer path, another program, or this machine's other connections. All windows restart together,
   * so that none takes the queue of the others for the length of its path and adds to that queue.
   */
  restartWindows(): void {
    for (const window of this.sending) window.restart();
  }
}

/**
 * Keeps as much data in flight as the line delivers in the idle round-trip time, its jitter and
 * {@linkcode TARGET_QUEUE_DELAY_MS}. All times are milliseconds on one monotonic clock.
 */
export class SendWindow {
  readonly #uplink: Uplink;
  readonly #signals: Signals;
  readonly #jitter = new JitterMeter();
  /** The markers without an echo, oldest first. Echoes arrive in the same order. */
  readonly #markers: Marker[] = [];
  /** The number of those markers that were sent before the last restart. */
  #staleMarkers = 0;
  #bytes = 0;
  #sentBytes = 0;
  #markedBytes = 0;
  #confirmedBytes = 0;
  #lastSentAt = -Infinity;
  #burst = { startedAt: -Infinity, bytes: 0 };
  /** The shortest round trip since the last restart. No data is sent until it is known. */
  #idleRoundTripMs = Infinity;
  /** The latest echo that arrived within the target time, and the window after it. */
  #lastOnTarget = { at: -Infinity, windowBytes: 0 };

  /** Sends a first marker, which measures the idle round-trip time. */
  constructor(uplink: Uplink, signals: Signals, now: number) {
    this.#uplink = uplink;
    this.#signals = signals;
    this.#mark(now);
  }

  get inFlightBytes(): number {
    return this.#sentBytes - this.#confirmedBytes;
  }

  get #frameBytes(): number {
    return Math.max(MIN_FRAME_BYTES, Math.floor(this.#bytes / FRAMES_PER_WINDOW));
  }

  /** Returns the maximum size of the next frame, or 0 if the sender must wait for an echo. */
  nextFrameBytes(now: number): number {
    if (now > this.#lastSentAt + IDLE_MS && this.#confirmedBytes === this.#markedBytes) {
      this.#bytes = this.#uplink.startWindowBytes;
      this.#confirmedBytes = this.#markedBytes = this.#sentBytes;
      this.#lastOnTarget.at = now;
    }
    const hasRoom = this.inFlightBytes < this.#bytes;
    if (hasRoom && this.#idleRoundTripMs < Infinity) return this.#frameBytes;
    // The line has drained after a restart, or the window has shrunk below the unmarked bytes.
    if (this.#markers.length === 0) this.#mark(now);
    return 0;
  }

  /** Records a frame that has just been sent. */
  addFrame(bytes: number, now: number): void {
    if (now > this.#burst.startedAt + BURST_MS) this.#burst = { startedAt: now, bytes: 0 };
    this.#burst.bytes += bytes;
    this.#sentBytes += bytes;
    this.#lastSentAt = now;
    if (this.#sentBytes - this.#markedBytes >= this.#frameBytes) this.#mark(now);
  }

  #mark(now: number): void {
    this.#markedBytes = this.#sentBytes;
    this.#uplink.sending.add(this);
    this.#markers.push({
      position: this.#sentBytes,
      sentAt: now,
      load: { connectionBytes: this.inFlightBytes, uplinkBytes: this.#uplink.inFlightBytes },
      windowBytes: this.#bytes,
      burstBytes: this.#burst.bytes,
    });
    this.#signals.sendMarker();
  }

  /** Records the echo of the oldest marker, and adjusts the window. */
  addEcho(now: number): void {
    const marker = this.#markers.shift();
    if (marker === undefined) return;
    this.#confirmedBytes = marker.position;
    if (this.#staleMarkers > 0) this.#staleMarkers--;
    else this.#adjust(marker, now);
    if (this.#markers.length === 0) this.#uplink.sending.delete(this);
  }

  #adjust(marker: Marker, now: number): void {
    const { load, windowBytes, burstBytes, sentAt } = marker;
    const inFlightBytes = load.connectionBytes;
    const roundTripMs = now - sentAt;
    const jitterMs = this.#jitter.addSample(roundTripMs, load, now);
    const isFirstSample = this.#idleRoundTripMs === Infinity;
    this.#idleRoundTripMs = Math.min(this.#idleRoundTripMs, roundTripMs);
    if (isFirstSample) {
      this.#lastOnTarget = { at: now, windowBytes: 0 };
      return;
    }
    const targetMs = this.#idleRoundTripMs + jitterMs + TARGET_QUEUE_DELAY_MS;
    const deliveredBytesPerMs = inFlightBytes / roundTripMs;
    if (roundTripMs <= targetMs) {
      // The delivered rate is at most a window per round trip. The delay that a burst adds shows
      // the speed of the line much sooner, although jitter can hide a part of that delay.
      const lineBytesPerMs = burstBytes / (roundTripMs - this.#idleRoundTripMs + jitterMs);
      const bytesPerMs = Math.max(deliveredBytesPerMs, lineBytesPerMs / this.#uplink.sending.size);
      const bytes = Math.min(bytesPerMs * targetMs, inFlightBytes * CHANGE_PER_ROUND_TRIP.most);
      this.#bytes = Math.max(this.#bytes, Math.min(Math.floor(bytes), MAX_WINDOW_BYTES));
      this.#lastOnTarget = { at: now, windowBytes: this.#bytes };
    } else if (this.#lastOnTarget.at < sentAt) {
      // The queue has lasted for a whole round trip, so it is not a burst.
      const { minWindowBytes } = this.#uplink;
      const bytes = Math.max(
        deliveredBytesPerMs * targetMs,
        windowBytes * CHANGE_PER_ROUND_TRIP.least,
      );
      this.#bytes = Math.max(minWindowBytes, Math.min(Math.floor(bytes), this.#bytes));
      const futileBytes = Math.max(minWindowBytes, this.#lastOnTarget.windowBytes * FUTILE_SHRINK);
      const patienceMs = Math.max(RESTART_AFTER.ms, RESTART_AFTER.roundTrips * roundTripMs);
      if (windowBytes <= futileBytes && now > this.#lastOnTarget.at + patienceMs) {
        this.#uplink.restartWindows();
        this.#signals.reportRestart();
      }
    }
  }

  /**
   * Lets the line drain, measures the idle round-trip time again, and starts with a small window.
   * Has no effect if no data is in flight.
   */
  restart(): void {
    if (!this.#uplink.sending.has(this)) return;
    this.#bytes = this.#uplink.minWindowBytes;
    this.#idleRoundTripMs = Infinity;
    this.#staleMarkers = this.#markers.length;
  }

  /** Call this method when the connection has closed. */
  close(): void {
    this.#uplink.sending.delete(this);
  }
}
