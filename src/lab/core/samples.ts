// Builds the samples of a run, and decides which durations are only lower bounds.

import type { Samples } from "./results/run_result.ts";

export type NamedSamples = Readonly<Record<string, Samples>>;

/** How a run ended. Times are milliseconds since the start of the run. */
export interface RunEnd {
  readonly at: number;
  /** Time at which the run began to undo the faults that were active at `until`, if any were. */
  readonly healedAt?: number | undefined;
}

/** A measured activity. It did not finish if it has no `to`. */
export interface Interval {
  readonly from: number;
  readonly to?: number | undefined;
  /** Time at which the activity failed, and so stopped without finishing. */
  readonly failedAt?: number | undefined;
}

/** A measured activity of one peer. */
export interface PeerInterval extends Interval {
  readonly peer: string;
}

/**
 * Returns the time by which an activity that began at `from` must finish. An activity that finishes
 * later may have finished only because the run removed a fault.
 */
export function deadlineOf(from: number, { at, healedAt = at }: RunEnd): number {
  return from < healedAt ? healedAt : at;
}

/** Undoing a pause can finish an activity in the same instant, which is already too late. */
export function endsInTime({ from, to = Infinity }: Interval, end: RunEnd): boolean {
  const { at, healedAt = -Infinity } = end;
  return from < healedAt ? to < healedAt : to <= at;
}

/** Returns the durations of the finished intervals, and lower bounds for the other intervals. */
export function durationsOf(intervals: readonly Interval[], end: RunEnd): Samples {
  const values: number[] = [];
  const unfinished: number[] = [];
  for (const { from, to, failedAt = Infinity } of intervals) {
    if (endsInTime({ from, to }, end)) values.push(to! - from);
    else unfinished.push(Math.min(failedAt, deadlineOf(from, end)) - from);
  }
  return { unit: "ms", values, unfinished };
}

/** Returns the peer of each sample that {@linkcode durationsOf} returns, finished samples first. */
export function peersOf(intervals: readonly PeerInterval[], end: RunEnd): string[] {
  const finished = intervals.filter((one) => endsInTime(one, end));
  const unfinished = intervals.filter((one) => !endsInTime(one, end));
  return [...finished, ...unfinished].map(({ peer }) => peer);
}

export function oneSample(unit: Samples["unit"], value: number): Samples {
  return { unit, values: [value], unfinished: [] };
}
