// Detects that the process shown in the web UI has stopped responding.

/**
 * A process counts as unresponsive once a ping has waited this long. Including the web UI's polling
 * interval, the user sees a warning within five seconds.
 */
export const RESPONSE_TIMEOUT_MS = 2_500;

/** Pings a process each time the web UI polls for updates. At most one ping is outstanding. */
export class LivenessProbe {
  readonly #ping: () => Promise<unknown>;
  readonly #now: () => number;
  #sentAt: number | undefined;

  /** @param now returns milliseconds on a monotonic clock */
  constructor(ping: () => Promise<unknown>, now: () => number = () => performance.now()) {
    this.#ping = ping;
    this.#now = now;
  }

  /** Sends a ping unless one is outstanding. Returns false if that ping has waited too long. */
  check(): boolean {
    if (this.#sentAt === undefined) {
      this.#sentAt = this.#now();
      // A ping fails only if the connection is closed. Leave `#sentAt` set in that case, so that
      // the process keeps counting as unresponsive.
      this.#ping().then(() => this.#sentAt = undefined, () => {});
    }
    return this.#now() - this.#sentAt < RESPONSE_TIMEOUT_MS;
  }
}
