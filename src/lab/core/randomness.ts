// The keyed random streams of a run, and the time grid on which faults are injected.

import { keyedRandom, type Random } from "../../actors/mod.ts";
import type { Span } from "./schedule/schedule.ts";

/**
 * Returns the random stream for the `count`th firing of the planned fault or action `id`. The
 * stream depends only on the arguments, so removing one fault from a schedule does not change the
 * others.
 */
export function randomForFiring(seed: string, id: string, count: number): Random {
  return keyedRandom(seed).stream(`scenario ${id}`).stream(String(count));
}

/** Returns a uniformly random value from the range `span`, or `span` itself if it is a number. */
export function sampleSpan(span: Span, random: Random): number {
  return typeof span === "number" ? span : span.min + random.next() * (span.max - span.min);
}

export function shuffled<T>(items: readonly T[], random: Random): T[] {
  const left = [...items];
  const result: T[] = [];
  while (left.length > 0) result.push(...left.splice(random.below(left.length), 1));
  return result;
}

/**
 * Faults are injected at multiples of 1/1024 ms. The divisor is a power of two, so that these times
 * are exact in floating point.
 */
const GRID_STEPS_PER_MS = 1_024;

/**
 * Returns the first grid time after `time`. Faults are injected at multiples of 1/1024 ms. Such
 * times add and subtract without rounding, so a replayed fault occurs at exactly its original time
 * and does not coincide with other events.
 */
export function nextOnGrid(time: number): number {
  return (Math.floor(time * GRID_STEPS_PER_MS) + 1) / GRID_STEPS_PER_MS;
}

/** Returns the last grid time before `time`. */
export function previousOnGrid(time: number): number {
  return -nextOnGrid(-time);
}

/** Rounds `time` to the nearest multiple of 1/1024 ms, the grid on which faults are injected. */
export function roundToGrid(time: number): number {
  return Math.round(time * GRID_STEPS_PER_MS) / GRID_STEPS_PER_MS;
}

/** Returns the fraction of a heartbeat interval by which time 0 follows a cluster's first election. */
export function samplePhase(seed: string): number {
  return keyedRandom(seed).stream("phase").next();
}
