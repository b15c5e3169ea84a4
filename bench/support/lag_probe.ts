/** The time between two lag samples. */
const SAMPLE_INTERVAL_MS = 5;

/** Samples how late this thread's timers fire, which shows the noise in concurrent measurements. */
export class LagProbe {
  readonly #lags: number[] = [];
  readonly #timer: ReturnType<typeof setInterval>;
  #last = performance.now();

  constructor() {
    this.#timer = setInterval(() => {
      const now = performance.now();
      this.#lags.push(Math.max(0, now - this.#last - SAMPLE_INTERVAL_MS));
      this.#last = now;
    }, SAMPLE_INTERVAL_MS);
  }

  /** Stops sampling and returns all lag samples, in milliseconds. */
  stop(): readonly number[] {
    clearInterval(this.#timer);
    return this.#lags;
  }
}
