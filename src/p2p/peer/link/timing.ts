// The waits for another peer. Each is a multiple of the measured round trip, with a floor.

/** A peer that does not reply for this long is silent. It may hang, be paused or be cut off. */
export const SILENCE_TIMEOUT_MS = 2_000;
/** How long a query waits for a peer that shows no sign of life. */
export const QUERY_TIMEOUT_MS = 5_000;

/** The shortest waits in milliseconds, which apply until a peer proves to be slower. */
export interface Floors {
  /** The time from a request to the first probe. */
  readonly probeMs: number;
  /** The time within which a healthy peer answers a probe. */
  readonly replyMs: number;
  /** How long a query waits for a sign of life. */
  readonly queryMs: number;
}

/** How long a download waits for a sign of life before it drops one of several holders. */
export const HOLDER_TIMEOUT_MS = 3_000;
/** How long a request to the only holder waits for a sign of life. */
export const LAST_HOLDER_TIMEOUT_MS = 35_000;

export const LOCAL_FLOORS: Floors = {
  probeMs: 100,
  replyMs: 300,
  queryMs: QUERY_TIMEOUT_MS,
};

/** On a slow line, a probe can overtake a large reply until the reply's first bytes arrive. */
export const REMOTE_FLOORS: Floors = {
  probeMs: 1_500,
  replyMs: 1_000,
  queryMs: QUERY_TIMEOUT_MS + HOLDER_TIMEOUT_MS,
};

/** A reply is late after this multiple of the time that the last one took. */
const LATE_FACTOR = 1.5;
/** A peer's backlog can grow this much from one request to the next. */
const PATIENCE_FACTOR = 4;
/** The interval between probes grows by this fraction of the wait, up to `STEADY_INTERVAL_MS`. */
const EARLY_GROWTH = 0.5;
const STEADY_INTERVAL_MS = 1_000;
/** In a long wait, the interval is this fraction of the wait, up to `MAX_INTERVAL_MS`. */
const LATE_GROWTH = 0.25;
const MAX_INTERVAL_MS = 5_000;

/** Returns the time after which a reply is late. */
export function lateAfterMs(roundTripMs: number, floorMs: number): number {
  return Math.max(floorMs, LATE_FACTOR * roundTripMs);
}

/** Returns the time without a sign of life after which a wait ends. */
export function patienceMs(roundTripMs: number, floorMs: number): number {
  return Math.max(floorMs, PATIENCE_FACTOR * roundTripMs);
}

/** Returns the time until the next probe, in a wait that has lasted `waitedMs`. */
export function probeIntervalMs(roundTripMs: number, floors: Floors, waitedMs: number): number {
  const earlyMs = Math.min(floors.probeMs + EARLY_GROWTH * waitedMs, STEADY_INTERVAL_MS);
  const lateMs = Math.min(LATE_GROWTH * waitedMs, MAX_INTERVAL_MS);
  return lateAfterMs(roundTripMs, Math.max(floors.probeMs, earlyMs, lateMs));
}

/** Returns the time before the first probe for a request of a kind that last took `usualMs`. */
export function graceMs(usualMs: number): number {
  return Math.min(LATE_FACTOR * usualMs, STEADY_INTERVAL_MS);
}
