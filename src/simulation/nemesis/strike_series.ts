// The series of dense faults that strike just before or just after events. A crash can thus land
// between a reply and the write that should have preceded it.

import type { Random } from "../../actors/mod.ts";
import type { FaultTarget } from "../../actors/runtime/core/faults/api.ts";
import { logUniform, pick } from "./choices.ts";
import type { Moment } from "./profile.ts";
import type { FaultAction } from "./schedule.ts";
import {
  countDensestSeries,
  DENSITY_RANGE,
  drawDiskLoss,
  type FaultSeries,
  isAllowed,
  NONE,
  type SeriesSetting,
  toCrashes,
} from "./series_setting.ts";

/**
 * The mean number of a series' faults that are active at once, in percent. The durations follow
 * from it, so that dense faults are short, and the actors still make progress.
 */
const LOAD_PERCENT = [25, 400] as const;
/** The fraction of the actions, such as `tell vote` or `disk rename`, that a series follows. */
const ACTION_SHARE = 0.3;
/** Lets an action that always recurs after a fault, such as a read at startup, succeed at times. */
const MAX_EVENT_PROBABILITY = 0.5;
/** The size of the densest series of crashes, relative to others. A restart costs dozens of events. */
const MAX_CRASH_DENSITY = 0.35;
/** How many times more crashes that series has than the sparsest. A few crashes expose little. */
const CRASH_RANGE = 3;
/** The fraction of the series of crashes in which each crash strikes every actor. */
const POWER_FAILURE_SHARE = 0.3;
/** The fraction in which a crash just after an event loses some of the messages of that event. */
const LOST_SEND_SHARE = 0.85;
/** An actor that restarts at once forgets its state in the middle of an exchange. */
const INSTANT_RESTART_SHARE = 0.9;

export function drawCrashes(
  random: Random,
  setting: SeriesSetting,
  powerFailureShare: number = POWER_FAILURE_SHARE,
): FaultSeries | undefined {
  const { profile, targets } = setting;
  const actors = targets.get("crash");
  if (actors === undefined) return undefined;
  const strikesAll = profile.toleratesPowerFailure && random.next() < powerFailureShare;
  const wanted = drawCount(random, countDensestSeries(profile) * MAX_CRASH_DENSITY, CRASH_RANGE);
  const count = Math.min(wanted, profile.toleratedCrashes) / (strikesAll ? actors.length / 2 : 1);
  const drawMs = random.next() >= INSTANT_RESTART_SHARE && drawDurations(random, wanted, setting);
  const disk = drawDiskLoss(random);
  const losesSent = random.next() < LOST_SEND_SHARE;
  const draw = (moment: Moment): FaultAction[] => {
    // The first crash is the one that `mayCrash` is most likely to allow.
    const victims = [pickTarget(random, actors, moment), ...strikesAll ? actors : []];
    return toCrashes(victims, { ...disk, ...(drawMs && { for: drawMs() }) }, setting);
  };
  return strikeAtEvents(random, Math.max(1, count), setting, draw, ({ who }) => {
    const loss = { do: "loss", who, share: 0.5, for: 1 } as const;
    return losesSent && isAllowed(setting, loss) ? [loss] : NONE;
  });
}

export function drawPauses(random: Random, setting: SeriesSetting): FaultSeries | undefined {
  const actors = setting.targets.get("pause");
  if (actors === undefined) return undefined;
  const count = drawCount(random, countDensestSeries(setting.profile), DENSITY_RANGE);
  const drawMs = drawDurations(random, count, setting);
  return strikeAtEvents(random, count, setting, (moment) => [
    { do: "pause", who: pickTarget(random, actors, moment).name, for: drawMs() },
  ]);
}

function drawCount(random: Random, most: number, range: number): number {
  return logUniform(random, Math.ceil(most / range), Math.ceil(most));
}

/** Returns a function that draws the milliseconds for which one of `count` faults lasts. */
function drawDurations(random: Random, count: number, setting: SeriesSetting): () => number {
  const load = logUniform(random, ...LOAD_PERCENT) / 100;
  const longest = Math.min(setting.maxDuration, 2 * setting.profile.durationMs * load / count);
  return () => Math.ceil(longest * (1 - random.next()));
}

/** Prefers the actor whose event it is, and then the other actors on its thread. */
function pickTarget(random: Random, actors: readonly FaultTarget[], moment: Moment): FaultTarget {
  const local = actors.filter(({ thread }) => thread === moment.thread);
  const stepping = local.filter(({ name, alias = name }) => alias === moment.actor);
  return pick(random, [stepping, local, actors].find(({ length }) => length > 0)!);
}

/**
 * Returns a series that calls `draw` for about `count` events.
 *
 * @param precede returns the faults that begin before an event, if `fault` begins after it
 */
function strikeAtEvents(
  random: Random,
  count: number,
  setting: SeriesSetting,
  draw: (moment: Moment) => readonly FaultAction[],
  precede: (fault: FaultAction) => readonly FaultAction[] = () => NONE,
): FaultSeries {
  const isDue = drawPace(random, count, setting);
  // Faults cause further events, so a series would otherwise keep a test from ending.
  let left = 2 * count;
  let postponed = NONE;
  return (moment) => {
    const due = postponed;
    postponed = NONE;
    if (left <= 0 || !isDue(moment.action)) return due;
    left--;
    if (random.next() < 0.5) return [...due, ...draw(moment)];
    postponed = draw(moment);
    return [...due, ...precede(postponed[0]!)];
  };
}

/** Returns a function that selects about `count` of a run's events, given their actions. */
function drawPace(
  random: Random,
  count: number,
  { profile, actions }: SeriesSetting,
): (action: string) => boolean {
  if (actions.size === 1 || random.next() < 0.5) {
    return () => random.next() < count / profile.moments.length;
  }
  // Each chosen action gets the same number of faults, however rare it is. An action that occurs
  // only after a fault, such as a vote, counts as rare until it has occurred often.
  const perAction = count / (actions.size * ACTION_SHARE);
  const states = new Map<string, { readonly isChosen: boolean; seen: number }>();
  return (action) => {
    const state = states.get(action) ?? { isChosen: random.next() < ACTION_SHARE, seen: 0 };
    states.set(action, state);
    if (!state.isChosen) return false;
    const expected = Math.max(++state.seen, actions.get(action) ?? 0);
    return random.next() < Math.min(MAX_EVENT_PROBABILITY, perAction / expected);
  };
}
