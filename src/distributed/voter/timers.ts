// Timing helpers for a voter: the election timer, lease tracking, detection of
// system sleep, and a buffer for early pre-votes.

import type { ActorContext, Clock } from "../../actors/mod.ts";
import {
  type Effect,
  type Event,
  type Heartbeat,
  isServing,
  leaseUntil,
  type PeerId,
  type Settings,
  type State,
} from "../election/mod.ts";
import { LagEstimate } from "./lag.ts";

/**
 * While the event loop is lagging, the election timer fires at least this often to measure the lag
 * again. Election timeouts are extended during lag, so without this limit the voter would be slow
 * to notice that the lag has ended.
 */
const LAG_RECHECK_INTERVAL_MS = 500;

interface ElectionTimerEvents {
  /** Called with the event loop lag, in milliseconds, whenever the estimate changes. */
  lag(ms: number): void;
  due(generation: number): void;
}

/** The election's single timer. It also estimates event loop lag from how late it is. */
export class ElectionTimer {
  readonly #ctx: Pick<ActorContext, "after" | "clock">;
  readonly #events: ElectionTimerEvents;
  readonly #lag = new LagEstimate();
  #timer: Disposable | undefined;
  /** When the timer should fire, or `Infinity` if it is not set. */
  #due = Infinity;
  #reportedLag = 0;
  #longestDelay = 0;

  constructor(ctx: Pick<ActorContext, "after" | "clock">, events: ElectionTimerEvents) {
    this.#ctx = ctx;
    this.#events = events;
  }

  /** Replaces the previous timer. It may fire early: see {@linkcode LAG_RECHECK_INTERVAL_MS}. */
  set({ at, generation }: Effect & { kind: "timer" }, { role, settings }: State): void {
    this.cancel();
    const now = this.#ctx.clock.now();
    this.#due = this.#lag.ms === 0 ? at : Math.min(at, now + LAG_RECHECK_INTERVAL_MS);
    // On the tracker (leader), this timer sends heartbeats, so rounding the wait up to 1 ms is
    // harmless. On other peers, it starts an election and is not rounded up: a delay would give a
    // second peer time to start a competing election.
    const wait = Math.max(role === "tracker" ? 1 : 0, this.#due - now);
    this.#timer = this.#ctx.after(wait, () => {
      this.#measureDelay(this.#ctx.clock.now(), settings);
      this.#due = Infinity;
      this.#lag.decay(settings);
      this.#reportLag();
      this.#events.due(generation);
    });
  }

  cancel(): void {
    this.#timer?.[Symbol.dispose]();
    this.#due = Infinity;
  }

  /**
   * Updates the lag before a heartbeat is handled. The timer may be far behind in the mailbox, and
   * the tracker would add heartbeats to that mailbox until a reply reports the lag.
   */
  noteHeartbeat(heartbeat: Heartbeat, settings: Settings): void {
    const now = this.#ctx.clock.now();
    if (now > this.#due) this.#measureDelay(now, settings);
    this.#lag.addHeartbeat(heartbeat, now, settings);
    this.#reportLag();
  }

  /** Returns the most milliseconds by which the timer has been late since the previous call. */
  takeLongestDelay(): number {
    const delay = this.#longestDelay;
    this.#longestDelay = 0;
    return delay;
  }

  #measureDelay(now: number, settings: Settings): void {
    const delay = now - this.#due;
    this.#longestDelay = Math.max(this.#longestDelay, delay);
    this.#lag.addDelay(delay, now, settings);
  }

  #reportLag(): void {
    const { ms } = this.#lag;
    if (ms === this.#reportedLag) return;
    this.#reportedLag = ms;
    this.#events.lag(ms);
  }
}

/**
 * Records when the lease of a tracker (leader) ended, for the `election.served` event. The lease is
 * the period in which the tracker may serve requests. It ends when it expires, or when the voter
 * set changes and a quorum of the new set has not replied yet.
 *
 * Each end is reported once, as soon as one of these happens: the peer steps down, it regains the
 * lease, or its timer fires while it has no lease.
 */
export class LeaseEndTracker {
  /** Whether the tracker held its lease after the previous step. */
  #hadLease = false;
  /** In milliseconds on the peer's clock. Cleared once the end is reported. */
  #leaseEndedAt: number | undefined;

  /**
   * Records one step of the election state machine, from the state `before` to the state `after`,
   * at the time `now`. If the end of the leader's lease should be reported now, returns the time of
   * that end in milliseconds on the peer's clock. Otherwise returns undefined.
   *
   * @param lastAwakeAt if the step reports a system sleep, the last time at which the machine was awake
   */
  step(
    before: State,
    after: State,
    event: Event,
    now: number,
    lastAwakeAt: number = now,
  ): number | undefined {
    const serves = isServing(after, now);
    if (this.#hadLease && !(serves && isServing(before, now))) {
      this.#leaseEndedAt = Math.min(event.kind === "slept" ? lastAwakeAt : now, leaseUntil(before));
    }
    this.#hadLease = serves;
    const mayLeave = after.role === "tracker" && !serves && event.kind !== "timer" &&
      event.kind !== "slept";
    if (mayLeave) return undefined;
    const until = this.#leaseEndedAt;
    this.#leaseEndedAt = undefined;
    return until;
  }
}

/**
 * How far the wall clock may jump ahead between two checks without counting as system sleep. The
 * wall clock has millisecond resolution, and the system adjusts it in small steps.
 */
const WALL_CLOCK_TOLERANCE_MS = 10;

/**
 * Detects system sleep by comparing the wall clock with the monotonic clock, which may stop during
 * sleep.
 */
export class SleepDetector {
  readonly #clock: Pick<Clock, "now" | "wall">;
  /**
   * The wall-clock time minus the monotonic time at the previous check. The clocks cannot be read
   * at the same instant, so the largest possible difference is stored. If the difference grows, the
   * machine has slept.
   */
  #wallOffset = Infinity;
  #awake = 0;
  #slept = 0;

  constructor(clock: Pick<Clock, "now" | "wall">) {
    this.#clock = clock;
  }

  /** The last check before the detected sleep, in milliseconds on the monotonic clock. */
  get awake(): number {
    return this.#awake;
  }

  /**
   * Returns the milliseconds that the machine has slept since the last {@linkcode take}, or 0.
   * Setting the wall clock forward also counts as sleep.
   */
  check(): number {
    // Read the monotonic clock both before and after the wall clock. Otherwise a thread that is
    // preempted between two readings could be mistaken for a system sleep.
    const before = this.#clock.now();
    const wall = this.#clock.wall();
    const after = this.#clock.now();
    const gained = wall - after - this.#wallOffset;
    this.#wallOffset = wall - before;
    if (gained > WALL_CLOCK_TOLERANCE_MS) this.#slept += gained;
    if (this.#slept === 0) this.#awake = before;
    return this.#slept;
  }

  /** Returns the milliseconds that the machine has slept, and resets the total to 0. */
  take(): number {
    const slept = this.check();
    this.#slept = 0;
    return slept;
  }
}

export type MessageEvent = Extract<Event, { kind: "message" }>;

/** A buffered pre-vote request or reply. `mid` is its message ID if messages are traced. */
interface EarlyPreVote {
  readonly event: MessageEvent;
  readonly mid: string | undefined;
  /** When the message arrived, in milliseconds on the peer's clock. */
  readonly at: number;
}

/**
 * Buffers pre-vote messages, with which peers poll for support before an election. Such a message
 * can arrive before this peer has noticed that the tracker (leader) is gone, and is then denied or
 * ignored. Once the peer notices, the buffered messages are processed again. That is safe, because
 * the protocol tolerates late and duplicate messages.
 */
export class EarlyPreVotes {
  readonly #clock: Clock;
  readonly #latest = new Map<PeerId, EarlyPreVote>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Buffers `event` if it is a pre-vote message, replacing the sender's previous message. */
  add(event: MessageEvent, mid: string | undefined): void {
    const { kind } = event.message;
    if (kind !== "PREVOTE" && kind !== "PREVOTE_R") return;
    this.#latest.set(event.from, { event, mid, at: this.#clock.now() });
  }

  /** Empties the buffer. Returns the messages of the last `ms` milliseconds above `epoch`. */
  take(epoch: number, ms: number): EarlyPreVote[] {
    const early = [...this.#latest.values()];
    this.#latest.clear();
    const since = this.#clock.now() - ms;
    return early.filter(({ event, at }) => at >= since && event.message.epoch > epoch);
  }
}
