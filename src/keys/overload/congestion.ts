// Decides from the progress of one queue whether it is overloaded, and which calls it must shed.
//
// An overloaded queue admits only calls that will wait briefly. A normal load can exceed that limit
// too, so a rejection does not prove an overload. The queue therefore regularly runs a trial, in
// which it admits almost every call. If its wait then grows too long, the overload is confirmed.

/** A stall causes timeouts without progress. Overload causes both, in this many samples. */
const OVERLOAD_SAMPLES = 3;
/** An overloaded queue admits a call that will wait for at most this fraction of its timeout. */
export const WAIT_FRACTION = 0.2;
/** The same fraction during a trial. */
const TRIAL_WAIT_FRACTION = 0.8;
/**
 * A trial begins this many timeouts after the last evidence of overload, and lasts equally long. It
 * delays calls for about one timeout, so most calls of a lasting overload still wait briefly.
 */
const TRIAL_TIMEOUTS = 4;
/** A storage can waste work in a trial, so further trials are rare even if timeouts are short. */
const MIN_REPEATED_TRIAL_MS = 10_000;
/** A wait that grows by less than this factor in a trial is the queue's normal latency. */
const MIN_WAIT_GROWTH = 1.2;
/** The time that a call should have left at its start, for its commit and its reply. */
const RESERVE_MS = 1_000;
/** A queue has recovered early after this time without a call that exceeds the strict limit. */
export const RECOVERY_MS = 5_000;
/** The weight that the earlier samples keep with each new sample. */
const DECAY = 0.8;

/** Returns the number of unfinished items of a queue, and a counter of its progress. */
export type ReadQueue = () => readonly [size: number, served: number];

/** A queue in which a call has timed out. Without a timeout, a burst of any size is admitted. */
export class Congestion {
  readonly #read: ReadQueue;
  readonly #minWaitMs: number;
  #served: number;
  #servedAt: number;
  #hasTimeout = false;
  /** Whether shedding has found evidence of overload since the last sample. */
  #isConfirmed = false;
  #hasExceededLimit = false;
  /** The longest timeout of a call that has exceeded the strict limit since the last sample. */
  #latestTimeout = 0;
  #confirmedAt = 0;
  #exceededLimitAt = 0;
  /** The longest timeout of a call that has recently exceeded the strict limit. */
  #timeout = 0;
  #timeoutAt = 0;
  /** Set during a trial: the measured wait at its beginning. */
  #waitBeforeTrialMs: number | undefined;
  #minTrialMs = 0;
  #samples = 0;
  #recentMs = 0;
  #recentItems = 0;
  /** The time that all items together have recently spent in the queue. */
  #recentWaitMs = 0;

  /** @param minWaitMs a queue with a shorter wait is not the cause of a timeout */
  constructor(read: ReadQueue, minWaitMs: number, now: number) {
    this.#minWaitMs = minWaitMs;
    this.#read = read;
    this.#served = read()[1];
    this.#servedAt = now;
  }

  /** Zero unless the queue is overloaded. */
  get #msPerItem(): number {
    return this.#samples < OVERLOAD_SAMPLES ? 0 : this.#recentMs / this.#recentItems;
  }

  /** Unlike the predicted wait, it does not grow with the size of a queue that works in parallel. */
  get #measuredWaitMs(): number {
    return this.#recentWaitMs / this.#recentItems;
  }

  recordTimeout(): void {
    this.#hasTimeout = true;
  }

  /** Measures the queue's speed. Returns false if the queue has recovered. */
  sample(now: number): boolean {
    const [size, served] = this.#read();
    const waitMs = size * (now - this.#servedAt) / Math.max(1, served - this.#served);
    if (this.#isConfirmed || this.#hasTimeout && waitMs >= this.#minWaitMs) this.#confirmedAt = now;
    if (this.#hasExceededLimit) this.#exceededLimitAt = now;
    this.#isConfirmed = false;
    this.#hasTimeout = false;
    this.#hasExceededLimit = false;
    this.#updateTimeout(now);
    this.#measure(now, size, served);
    const calmMs = now - this.#confirmedAt;
    if (calmMs === 0 && this.#waitBeforeTrialMs !== undefined) {
      this.#minTrialMs = MIN_REPEATED_TRIAL_MS;
    }
    const trialMs = this.#timeout === 0
      ? Infinity
      : Math.max(this.#minTrialMs, TRIAL_TIMEOUTS * this.#timeout);
    if (calmMs < trialMs) this.#waitBeforeTrialMs = undefined;
    else this.#waitBeforeTrialMs ??= this.#measuredWaitMs;
    const isQuiet = Math.min(calmMs, now - this.#exceededLimitAt) >= RECOVERY_MS;
    return calmMs < 2 * trialMs && !isQuiet && (size > 0 || this.#msPerItem > 0);
  }

  /** A few patient calls from the worst moment must not postpone the trial for all other calls. */
  #updateTimeout(now: number): void {
    const isOutdated = this.#latestTimeout > 0 && now - this.#timeoutAt >= RECOVERY_MS;
    if (isOutdated || this.#latestTimeout >= this.#timeout) {
      this.#timeout = this.#latestTimeout;
      this.#timeoutAt = now;
    }
    this.#latestTimeout = 0;
  }

  #measure(now: number, size: number, served: number): void {
    if (served > this.#served) {
      // The time until the first progress may be a stall.
      if (this.#samples > 0) {
        const ms = now - this.#servedAt;
        this.#recentMs = DECAY * this.#recentMs + ms;
        this.#recentWaitMs = DECAY * this.#recentWaitMs + size * ms;
        this.#recentItems = DECAY * this.#recentItems + served - this.#served;
      }
      if (this.#confirmedAt > this.#servedAt) this.#samples++;
    }
    if (served > this.#served || size === 0) {
      this.#served = served;
      this.#servedAt = now;
    }
  }

  /** Decides on a call that enters or leaves the queue `leftMs` before its timeout. */
  sheds(at: "entry" | "exit", leftMs: number): boolean {
    const waitMs = this.#read()[0] * this.#msPerItem;
    if (waitMs === 0) return false;
    return at === "entry" ? this.#shedsAtEntry(waitMs, leftMs) : this.#shedsAtExit(waitMs, leftMs);
  }

  #shedsAtEntry(waitMs: number, timeout: number): boolean {
    if (waitMs <= WAIT_FRACTION * timeout) return false;
    this.#hasExceededLimit = true;
    this.#latestTimeout = Math.max(this.#latestTimeout, timeout);
    const beforeMs = this.#waitBeforeTrialMs;
    if (beforeMs === undefined) return true;
    if (waitMs <= TRIAL_WAIT_FRACTION * timeout) return false;
    // The overload is real if the measured wait has grown halfway to the trial's limit.
    const halfwayMs = (beforeMs + TRIAL_WAIT_FRACTION * this.#timeout) / 2;
    this.#isConfirmed ||= this.#measuredWaitMs > Math.max(halfwayMs, MIN_WAIT_GROWTH * beforeMs);
    return true;
  }

  #shedsAtExit(waitMs: number, leftMs: number): boolean {
    const reserveMs = this.#waitBeforeTrialMs === undefined ? RESERVE_MS : 0;
    if (leftMs >= Math.min(waitMs, reserveMs + this.#msPerItem)) return false;
    this.#hasExceededLimit = true;
    // A call that could no longer finish is evidence of overload, like a timeout.
    this.#isConfirmed ||= leftMs < this.#msPerItem;
    return true;
  }
}
