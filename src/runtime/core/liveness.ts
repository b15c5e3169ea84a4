import type { NodeId } from "../../actor/mod.ts";
import type { LivenessOptions } from "./liveness_options.ts";
import type { BeatHistory } from "./phi.ts";
import { firstHistory, phi, recordInterval, suspectAfter } from "./phi.ts";
import type { CurrentWork, Heartbeat } from "./heartbeat.ts";

/** Looks per beat. More make suspicion more punctual: it comes up to two looks late. */
const LOOKS_PER_BEAT = 4;

/** Beats without a message after which a thread dozes: each wake-up takes a processor a quarter of a millisecond. */
export const IDLE_BEATS = 4;

/** Milliseconds by which the beats of a thread that dozes come later. With the slower looks, a hang is seen at most 2 s later so. */
export function dozeOf(intervalMs: number): number {
  return Math.round(Math.min(5 * intervalMs, 1_250));
}

/** Why a thread is thought to hang. */
export interface Suspicion {
  readonly phi: number;
  /** Milliseconds without a sign of life. */
  readonly silentMs: number;
  readonly current: CurrentWork | undefined;
}

/** The events of {@linkcode Liveness}, once per change. */
export interface LivenessEvents {
  unresponsive(node: NodeId, suspicion: Suspicion): void;
  /** A suspected thread gave a sign of life after `silentMs` milliseconds. */
  responsive(node: NodeId, silentMs: number): void;
}

interface Watched {
  readonly heartbeat: Heartbeat;
  history: BeatHistory;
  /** At the last look. */
  beats: number;
  beatAt: number;
  begun: number;
  dozeMs: number;
  /** When the last sign of life was seen, in time that the watcher was awake. */
  seen: number;
  /** The watcher itself slept since the last beat, or the thread dozed, so that the time until the next one says nothing of the thread. */
  blurred: boolean;
  suspicion: Suspicion | undefined;
}

/**
 * Watches threads by what they leave in shared memory. A beat is a sign of life, and so is a message begun: a thread
 * with much work may keep its timers waiting. Time in which the watcher itself did not run does not count, since what
 * stopped it (a long turn, a debugger, a sleeping laptop) most likely stopped the others as well.
 *
 * Knows no timers: somebody calls {@linkcode look} every {@linkcode lookMs}, or after the time that it gives.
 */
export class Liveness {
  readonly lookMs: number;
  readonly #options: Required<LivenessOptions>;
  readonly #events: LivenessEvents;
  readonly #watched = new Map<NodeId, Watched>();
  /** Milliseconds in which the watcher was awake. */
  #awake = 0;
  #lookedAt: number | undefined;
  /** Milliseconds by which this look was allowed to come later. */
  #dozed = 0;

  constructor(options: Required<LivenessOptions>, events: LivenessEvents) {
    this.#options = options;
    this.#events = events;
    this.lookMs = options.intervalMs / LOOKS_PER_BEAT;
  }

  add(node: NodeId, heartbeat: Heartbeat): void {
    this.#watched.set(node, {
      heartbeat,
      history: firstHistory(this.#options.intervalMs),
      beats: 0,
      beatAt: 0,
      begun: 0,
      dozeMs: 0,
      seen: this.#awake,
      blurred: false,
      suspicion: undefined,
    });
  }

  remove(node: NodeId): void {
    this.#watched.delete(node);
  }

  /** Why `node` is suspected; undefined while it is not. */
  suspicion(node: NodeId): Suspicion | undefined {
    return this.#watched.get(node)?.suspicion;
  }

  /** How `node` looked at the last look. Phi is 0 before its first beat. */
  state(node: NodeId): { readonly phi: number; readonly silentMs: number } {
    const watched = this.#watched.get(node);
    if (watched === undefined || watched.beats === 0) return { phi: 0, silentMs: 0 };
    const silentMs = this.#awake - watched.seen;
    return { phi: this.#phi(watched, silentMs), silentMs };
  }

  /**
   * Gives the milliseconds that may pass until the next look: more while all threads doze.
   *
   * @param now milliseconds on a monotonic clock
   */
  look(now: number): number {
    const passed = now - (this.#lookedAt ?? now);
    this.#lookedAt = now;
    const slept = passed > 2 * (this.lookMs + this.#dozed);
    this.#awake += slept ? this.lookMs : passed;
    let allDoze = true;
    for (const [node, watched] of this.#watched) {
      watched.blurred ||= slept;
      // Before the signs of life, of which the thread gives one before it ends its doze.
      watched.dozeMs = watched.heartbeat.dozeMs ?? 0;
      this.#lookAt(node, watched);
      if (watched.dozeMs > 0) watched.blurred = true;
      else allDoze = false;
    }
    this.#dozed = allDoze ? Math.floor(dozeOf(this.#options.intervalMs) / 3) : 0;
    return this.lookMs + this.#dozed;
  }

  #lookAt(node: NodeId, watched: Watched): void {
    const { beats, begun } = watched.heartbeat;
    const silentMs = this.#awake - watched.seen;
    if (beats !== watched.beats || begun !== watched.begun) {
      if (beats !== watched.beats) this.#beaten(watched, beats);
      watched.begun = begun;
      watched.seen = this.#awake;
      if (watched.suspicion === undefined) return;
      watched.suspicion = undefined;
      return this.#events.responsive(node, silentMs);
    }
    if (beats === 0 || watched.suspicion !== undefined) return;
    if (silentMs <= this.#options.acceptablePauseMs) return;
    const sure = this.#phi(watched, silentMs);
    if (sure < this.#options.threshold) return;
    watched.suspicion = { phi: sure, silentMs, current: watched.heartbeat.current };
    this.#events.unresponsive(node, watched.suspicion);
  }

  #beaten(watched: Watched, beats: number): void {
    const { beatAt } = watched.heartbeat;
    // Between two times of the thread's own clock: as exact as if the watcher had been there.
    const interval = (beatAt - watched.beatAt) / (beats - watched.beats);
    // A gap between heartbeats in which messages showed life is not learnt: the next real silence would look usual.
    const usual = interval < suspectAfter(watched.history, this.#options);
    if (watched.beats > 0 && usual && !watched.blurred && watched.suspicion === undefined) {
      watched.history = recordInterval(watched.history, interval);
    }
    watched.beats = beats;
    watched.beatAt = beatAt;
    watched.blurred = false;
  }

  #phi(watched: Watched, silentMs: number): number {
    return phi(watched.history, silentMs, this.#options.acceptablePauseMs + watched.dozeMs);
  }
}
