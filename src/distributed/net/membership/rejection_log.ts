// Limits how often rejected passphrases are logged, so that strangers cannot fill the log.

const PERIOD_MS = 60_000;
/** The maximum number of machines that are logged in one period. */
const MAX_PER_PERIOD = 10;

/**
 * Rate-limits log messages about rejected machines. Each machine, identified by its key, is logged
 * at most once per minute, and at most ten machines are logged per minute.
 */
export class RejectionLog {
  readonly #logged = new Set<string>();
  #periodStart = -Infinity;
  #skipped = 0;

  /**
   * Counts an attempt by the machine with `key`. Returns `undefined` if the attempt must not be
   * logged, and otherwise the number of attempts that were skipped since the last logged one.
   */
  admit(key: string, now: number): number | undefined {
    if (now >= this.#periodStart + PERIOD_MS) {
      this.#periodStart = now;
      this.#logged.clear();
    }
    if (this.#logged.has(key) || this.#logged.size >= MAX_PER_PERIOD) {
      this.#skipped++;
      return undefined;
    }
    this.#logged.add(key);
    const skipped = this.#skipped;
    this.#skipped = 0;
    return skipped;
  }
}
