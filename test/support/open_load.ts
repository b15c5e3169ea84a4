// Sends requests at random times, whether or not earlier requests have finished, as clients do.

import { keyedRandom } from "../../src/actors/random.ts";

/** Real or virtual time, in milliseconds. */
interface Time {
  now(): number;
  sleep(ms: number): Promise<unknown>;
}

interface SentRequest {
  readonly sentAt: number;
  /** The time of the successful reply, if there was one. */
  servedAt?: number;
}

/** The time from `from` until before `to`. */
export interface Period {
  readonly from: number;
  readonly to: number;
}

const RETRY_PAUSE_MS = 100;

export class OpenLoad {
  readonly #time: Time;
  readonly #call: (n: number) => Promise<unknown>;
  readonly #retries: number;
  readonly #random = keyedRandom(1);
  readonly #requests: SentRequest[] = [];
  readonly #open: Promise<void>[] = [];

  /** @param retries how often a request repeats a failed call */
  constructor(time: Time, call: (n: number) => Promise<unknown>, retries: number) {
    this.#time = time;
    this.#call = call;
    this.#retries = retries;
  }

  /** Sends `perSecond` requests on average for `ms` milliseconds. Does not wait for their replies. */
  async send(perSecond: number, ms: number): Promise<Period> {
    const from = this.#time.now();
    for (let at = from; at < from + ms;) {
      this.#open.push(this.#request());
      at -= Math.log(1 - this.#random.next()) * 1_000 / perSecond;
      await this.#time.sleep(Math.max(0, at - this.#time.now()));
    }
    return { from, to: this.#time.now() };
  }

  async #request(): Promise<void> {
    const request: SentRequest = { sentAt: this.#time.now() };
    const n = this.#requests.push(request);
    for (let attempt = 0; attempt <= this.#retries; attempt++) {
      if (attempt > 0) await this.#time.sleep(RETRY_PAUSE_MS);
      if (!await this.#call(n).then(() => true, () => false)) continue;
      request.servedAt = this.#time.now();
      return;
    }
  }

  /** Resolves when every request has succeeded or given up. */
  async settle(): Promise<void> {
    await Promise.all(this.#open);
  }

  /** Returns the fraction of the requests sent in `period` that have succeeded. */
  successRate({ from, to }: Period): number {
    const sent = this.#requests.filter(({ sentAt }) => sentAt >= from && sentAt < to);
    return sent.filter(({ servedAt }) => servedAt !== undefined).length / sent.length;
  }

  /** Returns the successful replies per second that arrived in `period`. */
  servedPerSecond({ from, to }: Period): number {
    const served = this.#requests.filter(({ servedAt = NaN }) => servedAt >= from && servedAt < to);
    return 1_000 * served.length / (to - from);
  }
}
