// What the series of dense faults have in common: their inputs, their form and their size.

import type { FaultTarget } from "../../runtime/core/faults/api.ts";
import type { Moment, Profile } from "./profile.ts";
import type { FaultAction, RandomFaultKind } from "./schedule.ts";

/** The densest series has one fault for this many events, up to `MAX_FAULTS_PER_SERIES`. */
const MOMENTS_PER_FAULT = 10;
const MAX_FAULTS_PER_SERIES = 256;
/** How many times more faults the densest series has than the sparsest. */
export const DENSITY_RANGE = 16;

/** What the series of all seeds have in common. */
export interface SeriesSetting {
  readonly profile: Profile;
  /** The number of the profile's events with each action. */
  readonly actions: ReadonlyMap<string, number>;
  /** The actors that each kind of fault can strike. Kinds without targets are left out. */
  readonly targets: ReadonlyMap<RandomFaultKind, readonly FaultTarget[]>;
  readonly neverCrash: readonly string[];
  readonly maxDuration: number;
  readonly maxClockDrift: number;
}

/** Returns the faults that begin just before an event, which occurs at the virtual time `now`. */
export type FaultSeries = (moment: Moment, now: number) => readonly FaultAction[];

export const NONE: readonly FaultAction[] = [];

/** Returns the name of an actor on `thread` that a fault of this kind can strike. */
export function findTargetOn(
  { targets }: SeriesSetting,
  kind: RandomFaultKind,
  thread: Moment["thread"],
): string | undefined {
  return targets.get(kind)?.find((actor) => actor.thread === thread)?.name;
}

/** Returns the number of faults that the densest series is expected to have. */
export function countDensestSeries({ moments }: Profile): number {
  return Math.min(MAX_FAULTS_PER_SERIES, Math.ceil(moments.length / MOMENTS_PER_FAULT));
}
