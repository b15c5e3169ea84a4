// Estimates how much a connection's round-trip time varies for reasons other than its own data,
// such as on a mobile network or a busy machine.

/** The highest estimate, because a sender lets its queue grow by the estimate. */
const MAX_JITTER_MS = 300;
/** Smaller variations are ignored, because the sender's own bursts can cause them. */
const IGNORED_MS = 75;
/** The time for which a slow round trip is compared with later ones, and an estimate's half-life. */
const MEMORY_MS = 8_000;

/** The bytes in flight at the start of a round trip. */
export interface Load {
  readonly connectionBytes: number;
  /** The total of all connections of this machine, which may share a line. */
  readonly uplinkBytes: number;
}

/**
 * A sender's own queue shrinks only in proportion to its load. If the round-trip time falls further
 * than that, the difference was jitter.
 */
export class JitterMeter {
  #slowest: (Load & { readonly roundTripMs: number; readonly at: number }) | undefined;
  #estimate = { ms: 0, at: 0 };

  /** Records a round trip that ended at `now`, and returns the estimated jitter in milliseconds. */
  addSample(roundTripMs: number, load: Load, now: number): number {
    const fallMs = this.#expectMs(load, now) - roundTripMs;
    if (fallMs <= 0) this.#slowest = { ...load, roundTripMs, at: now };
    const earlierMs = this.#estimate.ms * 0.5 ** ((now - this.#estimate.at) / MEMORY_MS);
    const ms = Math.min(Math.max(earlierMs, fallMs - IGNORED_MS), MAX_JITTER_MS);
    this.#estimate = { ms, at: now };
    return ms;
  }

  /** Returns the shortest round-trip time under `load` that a shorter queue could explain. */
  #expectMs(load: Load, now: number): number {
    const slowest = this.#slowest;
    if (slowest === undefined || now > slowest.at + MEMORY_MS) return 0;
    return slowest.roundTripMs * Math.min(
      remainingFraction(load.connectionBytes, slowest.connectionBytes),
      remainingFraction(load.uplinkBytes, slowest.uplinkBytes),
    );
  }
}

function remainingFraction(bytes: number, earlierBytes: number): number {
  return bytes < earlierBytes ? bytes / earlierBytes : 1;
}
