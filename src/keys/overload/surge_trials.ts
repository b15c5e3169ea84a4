// Finds out whether the limit on a surge is still needed.
//
// A normal load can exceed that limit too, so a rejection does not prove an overload. A trial
// cannot lift the limit, because calls would pile up on a saturated thread again. It doubles the
// limit step by step instead, until the additional calls only wait.

import { RECOVERY_MS } from "./congestion.ts";

const TRIAL_INTERVAL_MS = 15_000;
/** A step without a rejection lasts long enough to end the surge. */
const STEP_MS = RECOVERY_MS;
/** A limit that stays in use must raise the rate of finished calls by this factor in each step. */
const MIN_GAIN = 1.25;

export class SurgeTrials {
  /** The multiple of the strict limit that applies now. */
  factor = 1;
  #beganAt: number;
  #served = 0;
  #samples = 0;
  #busySamples = 0;
  #previousRate = 0;

  constructor(now: number) {
    this.#beganAt = now;
  }

  /**
   * @param served the number of calls that have finished since the last sample
   * @param isBusy whether the limit is in use. Between waves of calls, it is not.
   */
  sample(now: number, served: number, isBusy: boolean): void {
    this.#served += served;
    this.#samples++;
    if (isBusy) this.#busySamples++;
    const isTrial = this.factor > 1;
    const ms = now - this.#beganAt;
    if (ms < (isTrial ? STEP_MS : TRIAL_INTERVAL_MS)) return;
    const rate = this.#served / ms;
    const isConfirmed = isTrial && this.#busySamples > this.#samples / 2 &&
      rate <= MIN_GAIN * this.#previousRate;
    this.factor = isConfirmed ? 1 : 2 * this.factor;
    this.#previousRate = rate;
    this.#beganAt = now;
    this.#served = 0;
    this.#samples = 0;
    this.#busySamples = 0;
  }
}
