// Collects the signs of life of one other peer, and probes that peer for all requests that await it.

import { timerHandle } from "../../../actors/clock.ts";
import type { Clock } from "../../../actors/mod.ts";
import type { ProbeReport } from "../wire.ts";
import { type Condition, judge } from "./judge.ts";
import {
  type Floors,
  lateAfterMs,
  patienceMs,
  probeIntervalMs,
  SILENCE_TIMEOUT_MS,
} from "./timing.ts";

/** A request or a question that awaits the peer. */
export interface Waiter {
  /** The least time without a sign of life before `onSilence`, or `Infinity` for no limit. */
  readonly silenceMs: number;
  /** The least time before the first probe. If omitted, the waiter needs a probe at once. */
  readonly graceMs?: number;
  /**
   * Called with the result of each probe that was sent after the waiter's last message. Messages
   * arrive in order, so the peer had then received that message, unless it was lost.
   */
  onReport(report: ProbeReport): "waiting" | "lost";
  /** Ends the wait. */
  onSilence(): void;
}

interface Wait {
  readonly waiter: Waiter;
  readonly startedAt: number;
  /** The number of the first probe whose result concerns the waiter. */
  firstProbe: number;
  /** Since when every probe has shown a loss. Later signs of life do not extend the wait. */
  lostAt: number;
}

interface OpenProbe {
  readonly sentAt: number;
  /** How long the peer had been quiet at that time. */
  readonly quietMs: number;
}

/**
 * The link to one actor of another peer. All waiters share one timer and one open probe. An
 * unanswered probe may be lost, so it is replaced, but only at growing intervals that always
 * exceed the round trip.
 */
export class PeerLink {
  readonly floors: Floors;
  readonly #clock: Pick<Clock, "now" | "setTimeout">;
  readonly #sendProbe: () => Promise<ProbeReport>;
  readonly #waits = new Set<Wait>();
  readonly #signListeners = new Set<() => void>();
  #roundTripMs = 0;
  /** The total time by which this link's timer was late. */
  #lagMs = 0;
  #lastSignAt = -Infinity;
  #lastReportAt = -Infinity;
  /** When the first probe since the last sign of life was sent. */
  #quietSince: number | undefined;
  #probesSent = 0;
  #openProbe: OpenProbe | undefined;
  #timer: { readonly at: number; readonly handle: Disposable } | undefined;

  constructor(
    clock: Pick<Clock, "now" | "setTimeout">,
    floors: Floors,
    sendProbe: () => Promise<ProbeReport>,
  ) {
    this.#clock = clock;
    this.floors = floors;
    this.#sendProbe = sendProbe;
  }

  /** The time that the peer last needed for an immediate reply, or 0 if it is unknown. */
  get roundTripMs(): number {
    // A backlog passes, so an old measurement must not excuse a silence.
    const idleMs = this.#now() - this.#lastSignAt;
    const isOutdated = this.#waits.size === 0 &&
      idleMs > patienceMs(this.#roundTripMs, SILENCE_TIMEOUT_MS);
    return isOutdated ? 0 : this.#roundTripMs;
  }

  /** The time for which the peer has answered neither a probe nor any other request. */
  get quietMs(): number {
    return this.#quietSince === undefined ? 0 : this.#now() - this.#quietSince;
  }

  get condition(): Condition {
    return judge(this, this.floors.replyMs, SILENCE_TIMEOUT_MS);
  }

  /** Records other evidence that the peer has not responded for `ms` milliseconds. */
  suspect(ms: number): void {
    this.#quietSince ??= Math.max(this.#now() - ms, this.#lastSignAt);
  }

  /**
   * Call this method when a request is sent, and the returned function when its reply arrives.
   *
   * @param isImmediate whether the peer answers at once, so that the reply shows the round trip
   */
  expectReply(isImmediate: boolean): () => void {
    const [sentAt, probesBefore] = [this.#clock.now(), this.#probesSent];
    return () => {
      const [ms, formerMs] = [this.#clock.now() - sentAt, this.roundTripMs];
      const endsProbe = this.#openProbe !== undefined && probesBefore === this.#probesSent;
      this.#roundTripMs = isImmediate ? ms : Math.min(ms, formerMs);
      this.#lastSignAt = this.#now();
      this.#quietSince = undefined;
      if (endsProbe) this.#openProbe = undefined;
      for (const listener of this.#signListeners) listener();
      const { probeMs } = this.floors;
      const isFaster = lateAfterMs(this.#roundTripMs, probeMs) < lateAfterMs(formerMs, probeMs);
      if (endsProbe || isFaster) this.#schedule(this.#waits);
    };
  }

  /** Probes the peer on behalf of `waiter`, until the result is disposed or the peer is silent. */
  watch(waiter: Waiter): Disposable {
    this.#roundTripMs = this.roundTripMs;
    const startedAt = this.#now();
    const wait: Wait = { waiter, startedAt, firstProbe: this.#probesSent + 1, lostAt: Infinity };
    this.#waits.add(wait);
    if (this.#probeTime(wait) <= startedAt) this.#probe();
    this.#schedule([wait]);
    return timerHandle(() => this.#endWait(wait));
  }

  /**
   * Resolves with the result of a new probe, or with `undefined` if the peer is down or silent.
   *
   * @param silenceMs see {@linkcode Waiter.silenceMs}
   */
  report(silenceMs: number): Promise<ProbeReport | undefined> {
    return new Promise((resolve) => {
      const wait = this.watch({
        silenceMs,
        onReport(report) {
          wait[Symbol.dispose]();
          resolve(report);
          return "waiting";
        },
        onSilence: () => resolve(undefined),
      });
    });
  }

  /**
   * Resolves with whether the peer shows a sign of life before it counts as silent. A peer that is
   * already silent gets only the time of a normal reply, which is enough to notice that it is back.
   */
  responds(): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (responds: boolean): void => {
        this.#signListeners.delete(onSign);
        wait[Symbol.dispose]();
        resolve(responds);
      };
      const onSign = (): void => end(true);
      this.#signListeners.add(onSign);
      const wait = this.watch({
        silenceMs: Math.max(SILENCE_TIMEOUT_MS - this.quietMs, this.floors.replyMs),
        onReport: () => "waiting",
        onSilence: () => end(false),
      });
    });
  }

  /** Excludes the time in which this peer was stalled, because replies may wait in its mailbox. */
  #now(): number {
    return this.#clock.now() - this.#lagMs;
  }

  #endWait(wait: Wait): void {
    this.#waits.delete(wait);
    if (this.#waits.size > 0) return;
    this.#timer?.handle[Symbol.dispose]();
    this.#timer = undefined;
  }

  /** Returns the time at which `wait` needs a probe. */
  #probeTime({ waiter: { graceMs, silenceMs }, startedAt, firstProbe }: Wait): number {
    const [roundTripMs, floors, open] = [this.#roundTripMs, this.floors, this.#openProbe];
    let dueAt = startedAt;
    if (graceMs !== undefined) {
      const since = Math.max(startedAt, this.#lastReportAt);
      // The peer needs the time to answer before it would count as silent.
      const latestMs = patienceMs(roundTripMs, silenceMs) / 2;
      dueAt = since + Math.min(probeIntervalMs(roundTripMs, floors, since - startedAt), latestMs);
      dueAt = Math.max(dueAt, startedAt + graceMs);
    }
    if (open === undefined) return dueAt;
    const intervalMs = probeIntervalMs(roundTripMs, floors, open.quietMs);
    // A new waiter gets one early probe, because a peer that was long silent may be back.
    const isNew = firstProbe > this.#probesSent;
    const limitMs = isNew ? lateAfterMs(roundTripMs, floors.replyMs) : Infinity;
    return Math.max(dueAt, open.sentAt + Math.min(intervalMs, limitMs));
  }

  #quietSinceFor({ startedAt, lostAt }: Wait): number {
    return Math.max(startedAt, Math.min(this.#lastSignAt, lostAt));
  }

  /** Moves the timer forward if one of `waits` needs it earlier. */
  #schedule(waits: Iterable<Wait>): void {
    let at = Infinity;
    for (const wait of waits) {
      const limitMs = patienceMs(this.#roundTripMs, wait.waiter.silenceMs);
      at = Math.min(at, this.#probeTime(wait), this.#quietSinceFor(wait) + limitMs);
    }
    if (at >= (this.#timer?.at ?? Infinity)) return;
    this.#timer?.handle[Symbol.dispose]();
    // Rounding up ensures that the time has come when the timer fires.
    const ms = Math.max(1, Math.ceil(at - this.#now()));
    const dueAt = this.#clock.now() + ms;
    this.#timer = { at, handle: this.#clock.setTimeout(() => this.#onTimer(dueAt), ms) };
  }

  #onTimer(dueAt: number): void {
    this.#timer = undefined;
    this.#lagMs += Math.max(0, this.#clock.now() - dueAt);
    const now = this.#now();
    let needsProbe = false;
    for (const wait of this.#waits) {
      const evidence = { quietMs: now - this.#quietSinceFor(wait), roundTripMs: this.#roundTripMs };
      if (judge(evidence, this.floors.replyMs, wait.waiter.silenceMs) === "silent") {
        this.#giveUp(wait);
      } else needsProbe ||= this.#probeTime(wait) <= now;
    }
    if (needsProbe) this.#probe();
    this.#schedule(this.#waits);
  }

  #giveUp(wait: Wait): void {
    this.#endWait(wait);
    wait.waiter.onSilence();
  }

  #probe(): void {
    const number = ++this.#probesSent;
    this.#quietSince ??= this.#now();
    this.#openProbe = { sentAt: this.#now(), quietMs: this.quietMs };
    const recordReply = this.expectReply(true);
    const plausibleMs = patienceMs(this.roundTripMs, SILENCE_TIMEOUT_MS);
    this.#sendProbe().then((report) => {
      this.#lastReportAt = this.#now();
      this.#deliver(report, number);
      recordReply();
      // The peer may have been paused. Without a new measurement, it would count as very slow.
      if (number === this.#probesSent && this.#roundTripMs > plausibleMs) this.#probe();
      this.#schedule(this.#waits);
    }, () => {
      if (number < this.#probesSent) return;
      this.#openProbe = undefined;
      this.#lastReportAt = this.#now();
      // A request learns of the peer's exit from its own error.
      for (const wait of this.#waits) if (wait.waiter.graceMs === undefined) this.#giveUp(wait);
      this.#schedule(this.#waits);
    });
  }

  #deliver(report: ProbeReport, number: number): void {
    for (const wait of this.#waits) {
      if (number < wait.firstProbe) continue;
      wait.firstProbe = number + 1;
      if (wait.waiter.onReport(report) === "waiting") {
        wait.lostAt = Infinity;
        continue;
      }
      wait.firstProbe = this.#probesSent + 1;
      wait.lostAt = Math.min(wait.lostAt, this.#now());
    }
  }
}
