// Decides whether a download waits for a holder, also asks another holder, or drops the holder.

import { backoffDelay } from "../../../actors/backoff.ts";
import { unlessAborted } from "../../../actors/clock.ts";
import { type Abortable, AskTimeoutError } from "../../../actors/mod.ts";
import { BadChunkError, BadManifestError, BadMessageError, HolderStalledError } from "../errors.ts";
import { withExtendableTimeout } from "../time_slicer.ts";
import { DEFAULT_STALL_TIMEOUTS, type StallTimeouts, type SwarmOptions } from "./options.ts";
import type { Swarm } from "./swarm.ts";
import { codeOf } from "../../../actors/util/is_error.ts";

/** The longest wait for a reply, including the time in the holder's upload queue. */
export const MAX_WAIT_MS = 3_600_000;
export const TIMEOUT_EXTENSION_MS = 15_000;
/** The pause between two questions whether requests are queued. */
const QUEUE_CHECK_INTERVAL_MS = 250;

/**
 * A dropped holder may be restarting, so it is used again after `delayMs` times its number of
 * failures. After `max` failures without a chunk in between, it is dropped permanently.
 */
const FAILURES = { delayMs: 1_000, max: 3 };

/** The pauses after busy replies. After `MAX_BUSY_PAUSES` of them, the holder is dropped. */
const BUSY_PAUSES = { firstMs: 100, maxMs: 3_200 };
const MAX_BUSY_PAUSES = 6;
const BUSY_ERROR_CODES: readonly string[] = [
  "too_many",
  "mailbox_full",
  "busy",
  "EMFILE",
  "ENFILE",
  "EAGAIN",
  "EBUSY",
];

/**
 * What a holder has last shown about a request:
 *
 * - `queued`: the request waits in its upload queue
 * - `reading`: the request waits for its disk, which may be slow or hung
 * - `sending`: a reply is in transit
 * - `working`: it still handles requests, and has a backlog or is the only complete holder
 * - `silent`: it ignores probes that another holder answers
 */
export type Sign = "queued" | "reading" | "sending" | "working" | "silent" | "none";

/** `replace` means that the request stays open, and that an idle holder may be asked as well. */
export type Verdict = "wait" | "replace" | "drop";

/** Decides about a request that has been open for `waitedMs`. */
export function judgeRequest(sign: Sign, waitedMs: number, isTimedOut: boolean): Verdict {
  if (!isTimedOut) return sign === "queued" || sign === "silent" ? "replace" : "wait";
  return sign === "silent" || sign === "none" || waitedMs >= MAX_WAIT_MS ? "drop" : "replace";
}

/** Times the requests to one holder, and remembers its failures for the whole download. */
export class HolderHealth {
  /** Whether the holder has sent invalid data. */
  isBanned = false;
  /** The shortest time in which the holder has answered a small request. */
  roundTripMs: number | undefined;
  /** The earliest time for the next {@linkcode checkQueue}. */
  nextCheckAt: number = -Infinity;
  /** The holder receives no requests until this time, because it has reported being busy. */
  pausedUntil: number = -Infinity;
  readonly #id: string;
  readonly #options: SwarmOptions;
  readonly #swarm: Swarm;
  readonly #stall: StallTimeouts;
  #failures = 0;
  #retryAt = -Infinity;
  #busyReplies = 0;
  #isSilent = false;
  /** The requests that were sent up to this time wait in the holder's upload queue. */
  #queuedUntil = -Infinity;
  /** The requests that were sent up to this time have outlasted their timeout. */
  #overdueUntil = -Infinity;
  #check: Promise<Sign> | undefined;

  constructor(id: string, swarm: Swarm) {
    this.#id = id;
    this.#options = swarm.options;
    this.#swarm = swarm;
    this.#stall = { ...DEFAULT_STALL_TIMEOUTS, ...swarm.options.stall };
  }

  /** Whether the holder may join the swarm, for the first time or again. */
  get isUsable(): boolean {
    return !this.isBanned && this.#failures < FAILURES.max &&
      this.#options.clock.now() >= this.#retryAt;
  }

  get isPaused(): boolean {
    return this.#options.clock.now() < this.pausedUntil;
  }

  get isChecking(): boolean {
    return this.#check !== undefined;
  }

  /** Returns whether the request that was sent at the time `since` waits in the upload queue. */
  isQueued(since: number): boolean {
    return since <= this.#queuedUntil;
  }

  /** Returns whether an idle holder may get the same request as the one sent at the time `since`. */
  isReplaceable(since: number): boolean {
    const sign = this.isQueued(since) ? "queued" : this.#isSilent ? "silent" : "none";
    const waitedMs = this.#options.clock.now() - since;
    return since <= this.#overdueUntil || judgeRequest(sign, waitedMs, false) === "replace";
  }

  /**
   * Sends a request, and waits for its reply until the verdict is `drop`.
   *
   * @param usualMs the holder's response time for such requests, if known
   * @throws HolderStalledError; the signal's reason; the errors of `send`
   */
  async request<T>(
    what: string,
    signal: Abortable,
    send: (signal: Abortable) => Promise<T>,
    usualMs?: number,
  ): Promise<T> {
    const { clock, isServing, onOverdue, policy } = this.#options;
    const { firstMs, factor, minMs, maxMs } = this.#stall;
    const ms = usualMs === undefined ? firstMs : Math.min(maxMs, Math.max(minMs, usualMs * factor));
    const since = clock.now();
    let sign: Sign = "none";
    const extend = async (): Promise<number> => {
      sign = await this.checkQueue();
      if (sign === "queued") policy?.onOverdueInQueue(this.#id);
      if (sign === "none" || sign === "reading") onOverdue?.();
      if (sign === "none") {
        const hasAlternative = this.#swarm.membersExcept(this.#id).some(({ lacks }) =>
          lacks.size === 0
        );
        if (!hasAlternative && await isServing?.(this.#id, clock.now() - since)) sign = "working";
      }
      if (judgeRequest(sign, clock.now() - since, true) === "drop") return 0;
      this.#overdueUntil = Math.max(this.#overdueUntil, since);
      return TIMEOUT_EXTENSION_MS;
    };
    const late = (): Error => {
      const advice = sign === "queued" ? policy?.queueAdvice : undefined;
      return new HolderStalledError(this.#id, what, clock.now() - since, advice);
    };
    try {
      const reply = await withExtendableTimeout(clock, ms, signal, late, send, extend);
      this.#isSilent = false;
      return reply;
    } catch (error) {
      // A call's timeout advises a longer limit, which a download does not offer.
      throw error instanceof AskTimeoutError ? late() : error;
    }
  }

  /**
   * Runs a small request. Measures its round trip, and notices if the holder is silent.
   *
   * @param onSilent called with another holder that responds during the wait
   */
  async query<T>(
    send: () => Promise<T>,
    onSilent: (other: string) => void = this.#swarm.wake,
  ): Promise<T> {
    const { clock, onSubstitute } = this.#options;
    const since = clock.now();
    const others = (): string[] => this.#swarm.membersExcept(this.#id).map(({ id }) => id);
    using _watch = onSubstitute?.(this.#id, others, (other) => {
      this.#isSilent = true;
      onSilent(other);
    });
    const reply = await send();
    this.#isSilent = false;
    this.roundTripMs = Math.min(this.roundTripMs ?? Infinity, clock.now() - since);
    return reply;
  }

  /** Asks whether the open requests are queued. Concurrent calls share a message. Never rejects. */
  checkQueue(): Promise<Sign> {
    return this.#check ??= this.#askQueued().finally(() => this.#check = undefined);
  }

  async #askQueued(): Promise<Sign> {
    const { clock, askQueued } = this.#options;
    this.nextCheckAt = Infinity;
    if (askQueued === undefined) return "none";
    const since = clock.now();
    const ask = (): Promise<unknown> => unlessAborted(askQueued(this.#id), this.#swarm.signal);
    const reply = await this.query(ask).catch(() => false);
    if (reply === true || reply === "reading") this.#queuedUntil = since;
    this.nextCheckAt = clock.now() + QUEUE_CHECK_INTERVAL_MS;
    this.#swarm.wake();
    if (reply === "sending" || reply === "reading" || reply === "working") return reply;
    return reply === true ? "queued" : "none";
  }

  recordChunk(): void {
    this.#failures = 0;
    this.#busyReplies = 0;
  }

  /** Pauses a busy holder. After any other error, the holder must be dropped. */
  recordFailure(error: unknown, isForChunk: boolean): "wait" | "drop" {
    const { clock, random } = this.#options;
    if (BUSY_ERROR_CODES.includes(codeOf(error) ?? "") && this.#busyReplies < MAX_BUSY_PAUSES) {
      if (!this.isPaused) {
        const pauseMs = backoffDelay(BUSY_PAUSES, this.#busyReplies++, () => random.next());
        this.pausedUntil = clock.now() + pauseMs;
      }
      return "wait";
    }
    this.#busyReplies = 0;
    this.#retryAt = clock.now() + ++this.#failures * FAILURES.delayMs;
    this.isBanned = error instanceof BadChunkError || error instanceof BadManifestError ||
      error instanceof BadMessageError && !isForChunk;
    return "drop";
  }
}
