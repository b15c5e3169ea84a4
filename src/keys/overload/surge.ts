// Limits the open calls of a `keyed()` child when they pile up by the thousand. It cannot wait for
// the first timeouts, because that many timeouts would leave the thread no time for anything else.

import { RECOVERY_MS } from "./congestion.ts";
import { SurgeTrials } from "./surge_trials.ts";

/** A surge is a period in which a child's open messages pile up. It begins at this number. */
export const SURGE_MESSAGES = 2_048;
const MAX_TIMEOUT_MS = 10_000;
/** Shorter surges are bursts. */
const MIN_DURATION_MS = 1_500;
/** The backlog must exceed the timeout by this factor, because work is faster after a burst. */
const SAFETY_FACTOR = 1.5;
/** With less progress for each added call, the child is stalled. */
const MIN_PROGRESS = 1 / 30;
const HOPELESS_SAMPLES = 3;
/** A key with fewer open calls is not the cause, unless calls wait even to be routed. */
const BUSY_KEY_CALLS = 2;
const BUSY_ROUTER_CALLS = 1_024;

export class Surge {
  readonly #countOpen: () => number;
  readonly #interleaving: readonly string[];
  readonly #beganAt: number;
  readonly #openByKey = new Map<string, number>();
  #allowed: number;
  #timeout = 0;
  #served = 0;
  #sampled: { readonly at: number; readonly excess: number };
  #hopelessSamples = 0;
  #shedAt = 0;
  #trials: SurgeTrials | undefined;

  constructor(countOpen: () => number, interleaving: readonly string[], now: number) {
    this.#interleaving = interleaving;
    this.#countOpen = countOpen;
    this.#allowed = countOpen();
    this.#beganAt = now;
    this.#sampled = { at: now, excess: 0 };
  }

  get #isOverload(): boolean {
    return this.#hopelessSamples >= HOPELESS_SAMPLES;
  }

  get #limit(): number {
    return this.#allowed * (this.#trials?.factor ?? 1);
  }

  /** A call that may be meant to wait, such as a long poll, is neither counted nor shed. */
  #mayWait(method: string, timeout: number): boolean {
    return timeout > MAX_TIMEOUT_MS || this.#interleaving.includes(method);
  }

  admitted(method: string, timeout: number): void {
    if (this.#mayWait(method, timeout)) this.#allowed++;
    else this.#timeout = Math.max(this.#timeout, timeout);
  }

  routed(key: string): void {
    this.#openByKey.set(key, (this.#openByKey.get(key) ?? 0) + 1);
  }

  finished(key: string): void {
    const open = this.#openByKey.get(key) ?? 0;
    if (open > 1) this.#openByKey.set(key, open - 1);
    else this.#openByKey.delete(key);
    this.#served++;
  }

  /** Returns false if the surge is over. */
  sample(now: number, unrouted: number): boolean {
    const before = this.#sampled;
    const excess = this.#countOpen() - this.#allowed;
    const served = this.#served;
    const growth = excess - before.excess;
    this.#sampled = { at: now, excess };
    this.#served = 0;
    if (this.#isOverload) {
      const isBusy = this.#shedAt === before.at || this.#countOpen() > this.#limit / 2;
      this.#trials ??= new SurgeTrials(before.at);
      this.#trials.sample(now, served, isBusy);
      return now - this.#shedAt < RECOVERY_MS;
    }
    if (now - this.#beganAt < MIN_DURATION_MS) return true;
    const isStalled = unrouted < BUSY_ROUTER_CALLS && served < growth * MIN_PROGRESS;
    if (growth > 0 && !isStalled && this.#timeout > 0) {
      const isHopeless = excess * (now - before.at) / served > SAFETY_FACTOR * this.#timeout;
      this.#hopelessSamples = Math.max(0, this.#hopelessSamples + (isHopeless ? 1 : -1));
    }
    this.#shedAt = now;
    return excess > 0;
  }

  /** Whether a queued call must give way, while the backlog from before the limit remains. */
  isTooLate(leftMs: number): boolean {
    return this.#isOverload && leftMs < this.#timeout / 2 &&
      this.#countOpen() > this.#limit + SURGE_MESSAGES;
  }

  sheds(key: string, method: string, timeout: number, unrouted: number): boolean {
    if (!this.#isOverload || this.#mayWait(method, timeout) || this.#countOpen() <= this.#limit) {
      return false;
    }
    const isShed = unrouted >= BUSY_ROUTER_CALLS ||
      (this.#openByKey.get(key) ?? 0) >= BUSY_KEY_CALLS;
    if (isShed) this.#shedAt = this.#sampled.at;
    return isShed;
  }
}
