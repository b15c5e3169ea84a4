// Controls playback of a run. Playback slows down during elections and pauses at each caption.

import { batch, computed, type ReadonlySignal, type Signal, signal } from "@preact/signals";
import type { TraceLine } from "../../../../lab/run/mod.ts";
import { RunHistory } from "../../history/history.ts";
import { Pace } from "../../history/pace.ts";
import type { IndexedRun } from "../../history/frame.ts";
import { buildSteps, type Step, stepAt } from "../../history/steps.ts";
import type { ManualFault, RunInfo, RunListener, RunOutcome, Source, Trace } from "../../source.ts";

/** The selectable playback speeds, in milliseconds of run time per real millisecond. */
const SPEEDS: readonly number[] = [0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50, 100];
/**
 * How long an election message takes to cross the screen, in real milliseconds. `desk` applies to
 * the advanced view, and `guided` to the view with captions.
 */
const MESSAGE_PLAYBACK_MS = { advanced: 400, guided: 900 };
/** The real time between two heartbeats in the simple view. */
const HEARTBEAT_PLAYBACK_MS = 2_200;
/**
 * The intended playback time from one caption to the next, in milliseconds. If reaching the next
 * caption would take more than twice this time, the player fast-forwards.
 */
const STEP_PLAYBACK_MS = 3_200;
/**
 * How long each election is shown while the player fast-forwards, in milliseconds of playback. All
 * elections of one fast-forward together are limited by `MAX_FAST_FORWARD_MS`.
 */
const FAST_ELECTION_MS = 1_400;
const MAX_FAST_FORWARD_MS = 10_000;

/** A run with all trace lines that the player has received so far. */
export interface LoadedRun extends IndexedRun {
  /** The run time, in milliseconds, up to which all events of the run are known. */
  readonly known: number;
  /**
   * The run as it was before the user injected a fault, and the time of that fault (`from`). The
   * timeline draws this earlier run for comparison.
   */
  readonly before?: { readonly history: RunHistory; readonly from: number };
}

export function indexTrace({ run, lines }: Trace): IndexedRun {
  const history = new RunHistory(run.peers, run.notes, run.earliest, run.supervisor);
  history.add(lines, lines.at(-1)?.t ?? 0);
  return { run, history };
}

/** Receives a run from a source, and controls the playback position and speed. */
export class Player implements RunListener {
  readonly source: Source;
  /** Whether playback pauses at each caption and is slow enough to show every heartbeat. */
  readonly guided: Signal<boolean> = signal(false);
  /**
   * Whether the user prefers reduced motion. If so, playback jumps from step to step, and animates
   * only when the user starts it explicitly.
   */
  prefersReducedMotion = false;
  readonly #loaded: Signal<LoadedRun | undefined> = signal(undefined);
  readonly #t: Signal<number> = signal(0);
  readonly #playing: Signal<boolean> = signal(true);
  readonly #following: Signal<boolean> = signal(false);
  readonly #speed: Signal<number>;
  readonly #slowing: Signal<boolean>;
  readonly #problems: Signal<readonly string[]> = signal([]);
  /** Why the latest fault could not be injected. */
  readonly faultProblem: Signal<string | undefined> = signal(undefined);
  readonly #ending: Signal<RunOutcome | undefined> = signal(undefined);
  /** The current mapping from run time to real time. */
  readonly pace: ReadonlySignal<Pace> = computed(() => {
    const { history, run } = this.#loaded.value ?? {};
    const isGuided = this.guided.value && this.source.can.back;
    const isSlowing = (isGuided || this.#slowing.value) && history !== undefined;
    return new Pace(
      isSlowing ? history.messages.elections : [],
      isGuided ? (run?.rules?.heartbeat ?? 50) / HEARTBEAT_PLAYBACK_MS : this.#speed.value,
      (history?.messages.medianLatency ?? 1) /
        (isGuided ? MESSAGE_PLAYBACK_MS.guided : MESSAGE_PLAYBACK_MS.advanced),
    );
  });
  /** The captions of the run. Empty for a live cluster and outside the simple view. */
  readonly steps: ReadonlySignal<readonly Step[]> = computed(() => {
    const loaded = this.#loaded.value;
    return loaded === undefined || !this.source.can.back || !this.guided.value
      ? []
      : buildSteps(loaded);
  });
  /** The step whose caption is displayed. */
  readonly step: ReadonlySignal<Step | undefined> = computed(() =>
    this.#playUntilTime.value === undefined ? stepAt(this.steps.value, this.#t.value) : undefined
  );
  /** Whether playback is paused at a caption until the user continues. */
  readonly isHeld: ReadonlySignal<boolean> = computed(() => {
    const step = this.step.value;
    return step !== undefined && step.waits && this.#t.value >= step.t;
  });
  readonly isMoving: ReadonlySignal<boolean> = computed(() =>
    this.#playing.value && !this.isHeld.value
  );
  /**
   * The run time at which the playback started by `playUntil` stops. While it is set, playback does
   * not pause at captions.
   */
  readonly #playUntilTime: Signal<number | undefined> = signal(undefined);
  /**
   * The run whose trace is still arriving from the source. It replaces the displayed run once its
   * trace reaches the playback position.
   */
  #incomingRun: Omit<LoadedRun, "known"> | undefined;
  /**
   * Whether the scenario has changed and the player is waiting for the new simulation. Playback
   * stops meanwhile, because the rest of the displayed run is obsolete.
   */
  readonly #isAwaitingRun: Signal<boolean> = signal(false);
  readonly #pendingFaults: Signal<number> = signal(0);
  /**
   * The time of the earliest fault that the user has just injected. The new simulation differs from
   * the displayed run only from this time on.
   */
  #injectedAt: number | undefined;
  /** The playback position to jump to once the requested simulation has loaded. */
  #seekTarget: number | "beginning" | undefined;
  #frame = 0;
  #lastFrame: number | undefined;

  /** @param at the initial position in milliseconds. If it is set, playback starts paused. */
  constructor(source: Source, at?: number) {
    this.source = source;
    // A live cluster plays in real time, and a simulation in slow motion.
    this.#speed = signal(source.can.back ? 0.1 : 1);
    this.#slowing = signal(source.can.back);
    this.#seekTarget = at ?? "beginning";
    if (at !== undefined) this.#playing.value = false;
    source.scenarios?.onChange(() => {
      this.#ending.value = undefined;
      this.#isAwaitingRun.value = true;
    });
    source.watch(this);
  }

  get loaded(): ReadonlySignal<LoadedRun | undefined> {
    return this.#loaded;
  }

  /** The playback position, in milliseconds of run time. */
  get t(): ReadonlySignal<number> {
    return this.#t;
  }

  /**
   * The playback position, or the target of a seek that is still waiting for the simulation.
   * Undefined means the beginning of the run.
   */
  get targetPosition(): number | undefined {
    const wanted = this.#seekTarget;
    if (wanted === "beginning") return undefined;
    return Number.isFinite(wanted) ? wanted : this.#t.peek();
  }

  /**
   * The run time at which playback starts, normally 0. The first election happens at negative
   * times. Playback starts early enough to show that election only if the scenario has a caption
   * for it.
   */
  get beginning(): number {
    const history = this.#loaded.peek()?.history;
    return history === undefined ? 0 : getPlaybackStart(history);
  }

  /** Whether playback is on. It stays true while playback waits at a caption. */
  get playing(): ReadonlySignal<boolean> {
    return this.#playing;
  }

  /** Whether the position keeps up with a running cluster. See {@linkcode Player.follow}. */
  get following(): ReadonlySignal<boolean> {
    return this.#following;
  }

  get speed(): ReadonlySignal<number> {
    return this.#speed;
  }

  /** Whether playback slows down during elections. */
  get slowing(): ReadonlySignal<boolean> {
    return this.#slowing;
  }

  /** The current error and warning messages, one per line. */
  get problems(): ReadonlySignal<readonly string[]> {
    return this.#problems;
  }

  /** The outcome of the run, once it is over. */
  get ending(): ReadonlySignal<RunOutcome | undefined> {
    return this.#ending;
  }

  /** Whether the player is waiting for a new run that it will play from the beginning. */
  get isStarting(): boolean {
    return this.#isAwaitingRun.value && this.#seekTarget === "beginning";
  }

  /** Whether an injected fault has not been applied to the run yet. */
  get isBusy(): boolean {
    return this.#pendingFaults.value > 0;
  }

  // ------------------------------------------------------------ updates from the source

  begin(run: RunInfo): void {
    const shown = this.#loaded.value;
    const from = this.#injectedAt;
    if (this.#pendingFaults.value === 0) this.#injectedAt = undefined;
    this.#incomingRun = {
      run,
      history: new RunHistory(run.peers, run.notes, run.earliest, run.supervisor),
      ...(shown !== undefined && from !== undefined &&
        { before: { history: shown.history, from } }),
    };
    this.#ending.value = undefined;
  }

  /** Displays the run that is being received once enough of it has arrived. */
  addLines(lines: readonly TraceLine[], known: number): void {
    const next = this.#incomingRun;
    if (next === undefined) return;
    next.history.add(lines, known);
    const isShown = this.#loaded.value?.history === next.history;
    const needed = this.#seekTarget === "beginning" ? 0 : this.#seekTarget ?? this.#t.value;
    // Show a live cluster at once (`can.back` is true only for simulations). Show a new simulation
    // only once its trace has reached the playback position.
    if (isShown || !this.source.can.back || known >= needed) this.#showIncoming();
  }

  end(ending: RunOutcome): void {
    batch(() => {
      this.#showIncoming(true);
      this.#ending.value = ending;
    });
  }

  reportProblems(lines: readonly string[]): void {
    this.#problems.value = lines;
    // If a problem is reported before the new simulation has started, that simulation has failed.
    // Stop waiting for it, and keep playing the displayed run.
    if (lines.length > 0 && this.#incomingRun?.history === this.#loaded.value?.history) {
      this.#isAwaitingRun.value = false;
    }
    this.#requestFrame();
  }

  /**
   * Displays the run whose trace is arriving, and jumps to the requested position if there is one.
   * `isOver` means that the trace is complete, which a jump to the end has to wait for.
   */
  #showIncoming(isOver = false): void {
    const next = this.#incomingRun;
    if (next === undefined) return;
    const { known } = next.history;
    const wanted = this.#seekTarget === "beginning"
      ? getPlaybackStart(next.history)
      : this.#seekTarget;
    if (wanted !== Infinity || isOver) this.#seekTarget = undefined;
    batch(() => {
      this.#isAwaitingRun.value = false;
      this.#t.value = next.history.clamp(wanted ?? this.#t.value);
      this.#loaded.value = { ...next, known };
    });
    this.#requestFrame();
  }

  // ------------------------------------------------------------ playback time

  /** Toggles between playing and paused. At the end of the run, restarts from the beginning. */
  toggle(): void {
    if (this.isHeld.value) return this.nextStep();
    if (this.#following.value) return this.setPlaying(false);
    const loaded = this.#loaded.value;
    // A running cluster has no end.
    const isAtEnd = this.source.can.back && loaded !== undefined && this.#t.value >= loaded.known;
    if (!this.#playing.value && isAtEnd) this.#t.value = this.beginning;
    this.#isStartedByUser = true;
    this.setPlaying(!this.#playing.value);
  }

  /** An explicit start of playback overrides the reduced-motion preference. */
  #isStartedByUser = false;

  setPlaying(isRunning: boolean): void {
    this.#following.value = false;
    this.#playing.value = isRunning;
    this.#requestFrame();
  }

  /** Continues playback from the current caption to the next caption. */
  nextStep(): void {
    const step = this.step.value;
    this.#isStartedByUser = false;
    // If the user prefers reduced motion, playback jumps between captions and stops after the last
    // caption. In that case, skip one heartbeat interval ahead, so that the final diagram shows the
    // cluster after it has settled.
    const isLast = this.prefersReducedMotion && step !== undefined &&
      !this.steps.value.some(({ from, t }) => t > step.t && from <= step.t + 1);
    if (step !== undefined) {
      this.seek(
        step.t + (isLast ? 1.2 * (this.#loaded.value?.run.rules?.heartbeat ?? 0) : 0) + 0.0006,
      );
    }
    this.setPlaying(true);
  }

  /** Seeks to the previous caption, or to the beginning if there is no previous caption. */
  previousStep(): void {
    const now = this.step.value?.t ?? this.#t.value;
    this.seek(this.steps.value.findLast(({ t, waits }) => waits && t < now)?.t ?? this.beginning);
  }

  /** Plays until `t` without pausing at captions. Pass undefined to enable the captions again. */
  playUntil(t: number | undefined): void {
    this.#playUntilTime.value = t;
    this.#isStartedByUser = false;
    if (t !== undefined) this.setPlaying(true);
  }

  /** `Infinity` means the end of the run, even if it is not simulated yet. */
  seek(t: number): void {
    this.#following.value = false;
    this.faultProblem.value = undefined;
    this.#moveTo(t);
  }

  /**
   * Shows `t` as the present of a running cluster. The caller advances the position with further
   * calls, until the user pauses, plays or seeks.
   */
  follow(t: number): void {
    this.#playing.value = false;
    this.#following.value = true;
    this.#moveTo(t);
  }

  #moveTo(t: number): void {
    const loaded = this.#loaded.value;
    const isLater = (t === Infinity && this.#ending.value === undefined) ||
      this.#isAwaitingRun.value;
    this.#seekTarget = isLater ? t : undefined;
    if (loaded === undefined) return;
    this.#t.value = loaded.history.clamp(t);
    this.#requestFrame();
  }

  /** Pauses playback and seeks to the next (1) or the previous (-1) event. */
  seekToEvent(direction: 1 | -1): void {
    const event = this.#loaded.value?.history.next(this.#t.value, direction);
    this.#playing.value = false;
    if (event !== undefined) this.seek(event.t);
  }

  /** Selects the next faster (1) or slower (-1) playback speed. */
  changeSpeed(direction: 1 | -1): void {
    const at = SPEEDS.indexOf(this.#speed.value) + direction;
    this.#speed.value = SPEEDS[at] ?? this.#speed.value;
  }

  toggleSlowing(): void {
    this.#slowing.value = !this.#slowing.value;
  }

  /** Sets the position and play state for the next run. An undefined `at` means the beginning. */
  restart(at: number | undefined, isRunning: boolean): void {
    this.#seekTarget = at ?? "beginning";
    this.#isStartedByUser = false;
    this.#playing.value = isRunning;
  }

  #requestFrame(): void {
    if (this.isMoving.peek()) this.#frame ||= requestAnimationFrame(this.#onFrame);
  }

  /** Advances playback by the real time that has elapsed since the previous animation frame. */
  readonly #onFrame = (now: number): void => {
    this.#frame = 0;
    // Cap the elapsed time, so that playback does not jump after the tab was hidden.
    const took = Math.min(now - (this.#lastFrame ?? now), 500);
    this.#lastFrame = undefined;
    const loaded = this.#loaded.value;
    if (
      !this.isMoving.value || loaded === undefined || this.#isAwaitingRun.value ||
      this.#pendingFaults.value > 0
    ) {
      return;
    }
    const until = this.#playUntilTime.value;
    const t = this.#advance(this.#t.value, took, until);
    if (t === undefined) {
      // With reduced motion, playback jumps from caption to caption, and there is no next caption
      // yet. The simulation may still produce one, so stop playback only if the run has ended.
      if (this.#ending.value !== undefined) this.#playing.value = false;
      return;
    }
    this.#t.value = Math.min(t, loaded.known);
    if (t === until || (t >= loaded.known && this.#ending.value !== undefined)) {
      this.#playing.value = false;
    } else if (t < loaded.known && this.isMoving.value) {
      this.#lastFrame = now;
      this.#requestFrame();
    }
  };

  /**
   * Returns the position that playback reaches from `t` in `ms` of real time. Returns undefined if
   * playback should not advance, which happens only with reduced motion.
   */
  #advance(t: number, ms: number, until: number | undefined): number | undefined {
    const pace = this.pace.value;
    const leaps = this.prefersReducedMotion && !this.#isStartedByUser;
    if (until !== undefined && t <= until) {
      return leaps ? until : Math.min(pace.after(t, 2 * ms), until);
    }
    const step = this.steps.value.find((one) => one.t > t);
    if (leaps) {
      // Jump only to a caption that is already due. Allow 1 ms of tolerance, because a fault that
      // the user injects starts slightly after the playback position.
      if (step === undefined || step.from > t + 1) return undefined;
      return step.waits ? step.t : step.t + 0.001;
    }
    if (step === undefined) return pace.after(t, ms);
    if (step.from > t) return Math.min(pace.after(t, ms), step.from);
    if (pace.between(t, step.t) > 2 * STEP_PLAYBACK_MS) return this.#fastForward(t, ms, step);
    const whole = pace.between(Math.max(step.from, this.beginning), step.t);
    const next = pace.after(
      t,
      ms * (whole > 2 * STEP_PLAYBACK_MS ? 1.3 : Math.max(1, whole / STEP_PLAYBACK_MS)),
    );
    return Math.min(next, step.waits ? step.t : step.t + 0.001);
  }

  /**
   * Fast-forwards from time `t` towards the caption `step`, and returns the position after `ms`
   * real milliseconds. Elections on the way are played at a higher speed. The quiet time after the
   * last election is skipped.
   */
  #fastForward(t: number, ms: number, step: Step): number {
    const pace = this.pace.value;
    const { history, run } = this.#loaded.value!;
    const from = Math.max(step.from, this.beginning);
    const to = pace.before(step.t, STEP_PLAYBACK_MS);
    const wins = history.majorEvents.filter((line) =>
      line.kind === "election.win" && line.t > from && line.t < to
    );
    const settled = (wins.at(-1)?.t ?? -Infinity) + 2 * (run.rules?.heartbeat ?? 50);
    if (t >= settled) return to;
    const duration = Math.min(wins.length * FAST_ELECTION_MS, MAX_FAST_FORWARD_MS);
    const factor = Math.max(1, pace.between(from, settled) / duration);
    return Math.min(pace.after(t, ms * factor), to);
  }

  // ------------------------------------------------------------ fault injection

  /**
   * Injects a fault at run time `at`. Playback stops until the source has accepted the fault. A
   * failure is reported through `faultProblem`.
   *
   * @param earlierChanges the injection waits for these changes to the scenario
   */
  async injectFault(fault: ManualFault, at: number, earlierChanges: Promise<void>): Promise<void> {
    this.#pendingFaults.value++;
    await earlierChanges;
    try {
      if (this.source.can.back) this.#injectedAt = Math.min(this.#injectedAt ?? at, at);
      if (at < 0 && this.source.can.back) {
        throw new Error("Faults can begin only after the first election. Continue first.");
      }
      await this.source.inject(fault, at);
      this.faultProblem.value = undefined;
    } catch (error) {
      this.#injectedAt = undefined;
      this.faultProblem.value = (error as Error).message;
    }
    this.#pendingFaults.value--;
    this.#isStartedByUser = false;
    this.#requestFrame();
  }
}

/** Skips the startup of a simulated cluster, unless a scenario note describes it. */
function getPlaybackStart(history: RunHistory): number {
  return (history.notes[0]?.t ?? 0) < 0 ? history.start : Math.max(0, history.start);
}
