// Keeps the view of a live cluster slightly behind real time, using as few frames as possible.

import { effect, untracked } from "@preact/signals";
import type { LoadedRun, Player } from "../state/player.ts";
import type { LiveSource } from "./live_source.ts";

/**
 * How far the display lags behind the running cluster. The delay lets an election finish before the
 * browser animates it. On a busy machine, the animation would otherwise take CPU time from the
 * cluster and could trigger another election.
 */
const DISPLAY_LAG_MS = 700;
/** The time between frames while events are animated, and while the cluster is idle. */
const ACTIVE_FRAME_MS = 50;
const IDLE_FRAME_MS = 1_000;
/** The time between frames while only file transfers are active. */
const TRANSFER_FRAME_MS = 250;
/** How long an event stays animated after it occurs. */
const ANIMATION_MS = 1_000;
/** Once the history is longer than this, the page discards all but the last minute. */
const MAX_HISTORY_MS = 180_000;
/** Once the history has more trace lines than this, the page discards all but the last minute. */
const MAX_HISTORY_LINES = 50_000;

function isHistoryFull({ known, history }: LoadedRun): boolean {
  return known - history.start > MAX_HISTORY_MS || history.lines.length > MAX_HISTORY_LINES;
}

/** Keeps a player at the live position until the user pauses, plays or seeks. */
export class Follow {
  readonly #player: Player;
  readonly #source: LiveSource;
  /** The estimated value of `performance.now()` at run time 0. */
  #runStartedAt = Infinity;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** The `performance.now()` time at which the next frame is due. */
  #nextFrameAt = Infinity;
  /** Whether the page moves to the present as soon as the next history has arrived. */
  #awaitsHistory = true;

  constructor(player: Player, source: LiveSource) {
    this.#player = player;
    this.#source = source;
    let run: unknown;
    effect(() => {
      const loaded = player.loaded.value;
      if (loaded === undefined) return;
      const start = performance.now() - loaded.known;
      // Each update from the server yields an estimate of when the run started. Network delay can
      // only make an estimate too late, so keep the earliest estimate.
      this.#runStartedAt = loaded.run === run ? Math.min(this.#runStartedAt, start) : start;
      const rest = loaded.run === run ? this.#getFrameDelay(this.#now) : 0;
      // Move before the update is drawn. After an outage, the position is far behind the present.
      if (player.following.peek() || (loaded.run !== run && this.#awaitsHistory)) {
        this.#awaitsHistory = false;
        untracked(() => player.follow(this.#now));
      }
      run = loaded.run;
      this.#trimHistory();
      if (performance.now() + rest < this.#nextFrameAt) this.#scheduleFrame(rest);
    });
  }

  /** Jumps to the present, and follows the running cluster from then on. */
  now(): void {
    if (this.#source.outdated) {
      this.#awaitsHistory = true;
      return this.#source.reload();
    }
    this.#player.follow(this.#now);
    this.#trimHistory();
    this.#scheduleFrame(0);
  }

  /**
   * Limits the memory that the event history uses. While the page follows the running cluster, a
   * full history or a changed set of peers causes a reload of only the last minute. While the user
   * looks at the past, a full history stops further updates instead.
   */
  #trimHistory(): void {
    const loaded = this.#player.loaded.peek();
    const isFull = loaded !== undefined && isHistoryFull(loaded);
    if (!this.#player.following.peek()) isFull && this.#source.suspend();
    else if (isFull || this.#source.outdated) this.#source.reload();
  }

  /** The live position to display, in milliseconds on the cluster's clock. */
  get #now(): number {
    return performance.now() - this.#runStartedAt - DISPLAY_LAG_MS;
  }

  /** Returns the milliseconds to wait before the frame after time `t`, based on recent activity. */
  #getFrameDelay(t: number): number {
    const history = this.#player.loaded.peek()?.history;
    const [last, next] = [history?.next(t, -1)?.t, history?.next(t, 1)?.t];
    if (last !== undefined && last > t - ANIMATION_MS) return ACTIVE_FRAME_MS;
    const moved = history?.messages.all.at(-1)?.sent ?? -Infinity;
    const rest = moved > t - ANIMATION_MS ? TRANSFER_FRAME_MS : IDLE_FRAME_MS;
    return next === undefined ? rest : Math.min(Math.max(next - t, 0), rest);
  }

  /** Replaces any pending frame. */
  #scheduleFrame(ms: number): void {
    clearTimeout(this.#timer);
    this.#nextFrameAt = performance.now() + ms;
    this.#timer = setTimeout(() => requestAnimationFrame(this.#onFrame), ms);
  }

  readonly #onFrame = (): void => {
    this.#nextFrameAt = Infinity;
    if (!this.#player.following.value) return;
    this.#player.follow(this.#now);
    this.#scheduleFrame(this.#getFrameDelay(this.#now));
  };
}
