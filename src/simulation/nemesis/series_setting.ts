// What the series of dense faults have in common: their inputs, their form and their size.

import type { Random } from "../../actors/mod.ts";
import type { FaultTarget } from "../../actors/runtime/core/faults/api.ts";
import type { Moment, Profile } from "./profile.ts";
import {
  EVERY_ACTOR,
  type FaultAction,
  type RandomFaultKind,
  type RandomFaults,
} from "./schedule.ts";

/** The densest series has one fault for this many events, up to `MAX_FAULTS_PER_SERIES`. */
const MOMENTS_PER_FAULT = 10;
const MAX_FAULTS_PER_SERIES = 256;
/** How many times more faults the densest series has than the sparsest. */
export const DENSITY_RANGE = 16;

/** What the series of all seeds have in common. */
export interface SeriesSetting extends Required<RandomFaults> {
  readonly profile: Profile;
  /** The number of the profile's events with each action. */
  readonly actions: ReadonlyMap<string, number>;
  /** The actors that each kind of fault can strike. Kinds without targets are left out. */
  readonly targets: ReadonlyMap<RandomFaultKind, readonly FaultTarget[]>;
  /** Whether worker threads sent messages to each other in the run without faults. */
  readonly hasMessages: boolean;
}

/** Returns the faults that begin just before an event, which occurs at the virtual time `now`. */
export type FaultSeries = (moment: Moment, now: number) => readonly FaultAction[];

export type Range = readonly [least: number, greatest: number];

export const NONE: readonly FaultAction[] = [];

export function combine(all: readonly FaultSeries[]): FaultSeries {
  return (moment, now) => all.flatMap((series) => series(moment, now));
}

/** Returns those of `kinds` that were requested and have targets. */
export function listKinds<Kind extends RandomFaultKind>(
  { targets }: SeriesSetting,
  kinds: readonly Kind[],
): Kind[] {
  return kinds.filter((kind) => targets.has(kind));
}

export function isAllowed({ targets }: SeriesSetting, { do: kind, who }: FaultAction): boolean {
  return targets.get(kind)?.some(({ name }) => who === name || who === EVERY_ACTOR) === true;
}

/** Returns the name of an actor on a worker thread. */
export function findActorOn({ actors }: Profile, thread: Moment["thread"]): string | undefined {
  return thread && actors.find((actor) => actor.thread === thread)?.name;
}

export function drawDiskLoss(random: Random): Pick<FaultAction, "unsynced"> {
  return random.next() < 0.5 ? { unsynced: "lost" } : {};
}

/** Returns one crash for each actor or group among `victims`. */
export function toCrashes(
  victims: readonly FaultTarget[],
  details: Pick<FaultAction, "for" | "unsynced">,
  { neverCrash }: SeriesSetting,
): FaultAction[] {
  return [...new Set(victims.map(({ name }) => name))].map((who) => ({
    do: "crash",
    who,
    ...(who.endsWith("/*") && neverCrash.length > 0 && { except: neverCrash }),
    ...details,
  }));
}

/** Returns the number of faults that the densest series is expected to have. */
export function countDensestSeries({ moments }: Profile): number {
  return Math.min(MAX_FAULTS_PER_SERIES, Math.ceil(moments.length / MOMENTS_PER_FAULT));
}
