// Builds the steps of guided playback: the captions of a run, and the times at which playback
// pauses for them. Captions come from the scenario's notes, or are generated from its faults.

import { compareNatural } from "../../../actors/util/text.ts";
import { MANUAL_FAULT_PREFIX } from "../source.ts";
import { indexAfter, TICK_MS } from "./by_time.ts";
import type { FaultPeriod } from "./faults.ts";
import type { RunHistory } from "./history.ts";
import { narrateRun } from "./narrator.ts";
import { fillNote } from "./notes.ts";
import type { IndexedRun } from "./frame.ts";

/** A caption: a headline and optional smaller text below it. */
export interface CaptionText {
  /** The headline. Line breaks are preserved. */
  readonly headline: string;
  readonly below?: string;
}

/** A caption that is displayed from run time `from` until run time `t`, in milliseconds. */
export interface Step extends CaptionText {
  readonly from: number;
  readonly t: number;
  /** Whether playback pauses at `t` until the user continues. */
  readonly waits: boolean;
  /** Whether the caption comes from a scenario note, as opposed to being generated. */
  readonly isNote?: boolean;
  /** Whether this is the opening caption on how the scenario differs from the real incident. */
  readonly isCaveat?: boolean;
}

/** The maximum number of words in a headline that is assembled from several sentences of a note. */
const MAX_HEADLINE_WORDS = 9;

/** The pattern of a sentence's final punctuation. An abbreviation such as `e.g.` does not match. */
export const SENTENCE_END = "(?<!\\.\\w)[.!?]";
const SENTENCE_BREAK = new RegExp(`(?<=${SENTENCE_END})\\s+(?=[^a-z\\s]|peer-)`);

/** Whether the caption asks the user to guess the next tracker by clicking a peer. */
export function isGuess({ headline }: CaptionText): boolean {
  return headline.endsWith("Who is next?");
}

/** Returns the faults that the user injected in the web UI, in the order of the user's clicks. */
export function listManualFaults({ faults }: RunHistory): FaultPeriod[] {
  return faults.all.filter(({ id }) => id.startsWith(MANUAL_FAULT_PREFIX))
    .sort((a, b) => compareNatural(a.id, b.id));
}

/**
 * Returns the captions of a run, in order. The captions that the scenario's author wrote are used
 * only up to the user's first injected fault, because they may be wrong from then on. Generated
 * captions follow.
 */
export function buildSteps(run: IndexedRun): Step[] {
  const { history } = run;
  const interfered = run.run.touched ?? Infinity;
  const notes = history.notes.filter(({ t }) => t < interfered)
    .map((note): Step => ({
      ...splitNote(fillNote(history, note)),
      from: -Infinity,
      t: note.t,
      waits: true,
      isNote: true,
    }));
  const narrated = narrateRun(run, (run.run.notes?.length ?? 0) > 0 ? interfered : -Infinity);
  let last = -Infinity;
  return [...createCaveat(run, notes), ...notes, ...narrated].map((step) => {
    const from = Math.max(step.from, last);
    last = Math.round(Math.max(Math.ceil(step.t / TICK_MS), last / TICK_MS + 1)) / (1 / TICK_MS);
    return { ...step, from, t: last };
  });
}

/**
 * Returns an opening caption that says how the scenario differs from the real incident on which it
 * is based. Returns an empty list if the scenario states no difference. Some scenarios play twice,
 * first without and then with an election rule, and only the first run gets this caption.
 */
function createCaveat({ run, history }: IndexedRun, notes: readonly Step[]): Step[] {
  const below = run.after?.differs;
  if (below === undefined || run.lesson?.isLacking === false || run.touched === 0) return [];
  const t = (notes[0]?.t ?? 0) < 0 ? history.start : 0;
  const headline = "A simplified simulation.";
  return [{
    headline,
    below,
    from: -Infinity,
    t,
    waits: true,
    isNote: notes.length > 0,
    isCaveat: true,
  }];
}

/** Returns the step whose caption is displayed at time `t`, if any. */
export function stepAt(steps: readonly Step[], t: number): Step | undefined {
  const step = steps[indexAfter(steps, t - TICK_MS / 2, (one) => one.t)];
  return step !== undefined && step.from <= t ? step : undefined;
}

/**
 * Returns the caption of `step` for a picture that is paused at `t`. A caption appears while the
 * events that it reports are still being played, so it then says that they come next.
 */
export function describePaused(history: RunHistory, step: Step, t: number): CaptionText {
  const isAhead = step.waits && (history.next(t + TICK_MS, 1)?.t ?? Infinity) <= step.t;
  return isAhead ? { ...step, headline: `Next: ${step.headline}` } : step;
}

/**
 * Returns the caption that best represents a story: the first caption that has an exclamation mark
 * or asks the user to guess the next tracker. Falls back to the middle caption.
 */
export function findKeyStep(steps: readonly Step[]): Step | undefined {
  return steps.find((step) => step.headline.includes("!") || isGuess(step)) ??
    steps[steps.length >> 1];
}

/**
 * Splits a note into a headline and smaller text. The split is at the first blank line. Without a
 * blank line, the headline takes as many whole sentences as fit in `MAX_HEADLINE_WORDS`.
 */
function splitNote(note: string): CaptionText {
  const [large = "", ...small] = note.trim().split(/\n\s*\n/);
  if (small.length > 0) return { headline: large, below: small.join(" ") };
  const [first = "", ...others] = large.split(SENTENCE_BREAK);
  const merged = [first];
  while (
    others.length > 0 && [...merged, others[0]].join(" ").split(" ").length <= MAX_HEADLINE_WORDS
  ) {
    merged.push(others.shift()!);
  }
  return { headline: merged.join("\n"), ...(others.length > 0 && { below: others.join(" ") }) };
}
