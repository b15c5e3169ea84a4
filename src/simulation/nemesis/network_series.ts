// Decides which links a seed delays, makes lossy or partitions, and for how long. Each choice is a
// series: a function that is asked before every event, and starts faults throughout the run.
//
// Delays are multiples of the actors' own timers, because a timer that expires before a reply
// exposes bugs. The numbers are heuristics, which must disturb a protocol but let it make progress.

import type { Random } from "../../actors/mod.ts";
import { logUniform, pick } from "./choices.ts";
import { EVERY_ACTOR, type FaultAction } from "./schedule.ts";
import {
  combine,
  countDensestSeries,
  DENSITY_RANGE,
  type FaultSeries,
  NONE,
  type Range,
  type SeriesSetting,
} from "./series_setting.ts";

/** A delay outlasts its fault, and `world.calm()` waits only 30 s for messages. */
export const MAX_DELAY_MS = 15_000;

/** The fraction of the bad networks in which only some links are slow. */
const SLOW_LINKS_SHARE = 0.7;
/** The range of the fraction of the links that are slow at once, so that majorities differ. */
const SLOW_FRACTION = [0.3, 0.6] as const;
/** The range of the mean time for which a link stays slow, as a multiple of its jitter. */
const SLOW_TIME = [1.5, 5] as const;

/** Returns a series that makes some or all links slow or lossy throughout the run. */
export function drawBadNetwork(random: Random, setting: SeriesSetting): FaultSeries | undefined {
  const slowLinks = random.next() < SLOW_LINKS_SHARE ? drawSlowLinks(random, setting) : [];
  if (slowLinks.length > 0) return combine(slowLinks);
  const noise = drawNoise(random, setting);
  return noise.length > 0 ? () => noise.splice(0) : undefined;
}

/** Returns a series that delivers some messages on all links twice, if that was requested. */
export function drawDuplicates(random: Random, setting: SeriesSetting): FaultSeries | undefined {
  if (!setting.kinds.includes("duplicate") || !setting.targets.has("loss")) return undefined;
  // One duplicate can expose a bug, so two periods with a low share suffice.
  const duplicate = { do: "duplicate", who: EVERY_ACTOR, share: 0.2 } as const;
  const longest = Math.min(setting.maxDuration, setting.profile.durationMs);
  return oneAfterAnother(random, 2, longest, (ms) => [{ ...duplicate, for: ms }]);
}

/** Returns milliseconds: a multiple of one of the actors' timers, or of a short part of the run. */
export function drawJitter(random: Random, setting: SeriesSetting, factors: Range): number {
  const { profile: { timers, durationMs }, maxDuration } = setting;
  // Several delays must fit into one run.
  const longest = Math.ceil(durationMs / 8);
  // Even a short run can reach the shortest timer.
  const limit = Math.max(longest, Math.min(...timers, durationMs / 2));
  const short = timers.filter((ms) => ms <= limit);
  // One draw in ten ignores the timers, for a deadline that the run without faults did not show.
  const scale = short.length > 0 && random.next() < 0.9
    ? pick(random, short)
    : logUniform(random, Math.ceil(longest / 16), longest);
  return Math.min(maxDuration, Math.ceil(scale * drawWithin(random, factors)));
}

/** Returns a fixed delay for messages, as a multiple of one of the actors' timers. */
export function drawDelay(random: Random, setting: SeriesSetting, factors: Range): number {
  return Math.min(MAX_DELAY_MS, drawJitter(random, setting, factors));
}

function drawWithin(random: Random, [least, greatest]: Range): number {
  return least + (greatest - least) * random.next();
}

/**
 * Returns jitter or loss on all links, or both. With up to one timer of jitter in each direction,
 * only some round trips time out. With a loss of 5 to 20%, most of them still succeed.
 */
function drawNoise(random: Random, setting: SeriesSetting): FaultAction[] {
  const { profile, targets, maxDuration } = setting;
  const jitter = drawJitter(random, setting, [0.3, 1]);
  const all = { who: EVERY_ACTOR, for: Math.min(profile.durationMs, maxDuration) };
  const delay = { do: "delay", ...all, jitter } as const;
  const loss = { do: "loss", ...all, share: (5 + random.below(16)) / 100 } as const;
  return pick(random, [[delay], [delay, loss], [delay, loss], [loss]])
    .filter((fault) => targets.has(fault.do));
}

/**
 * Returns several series, each of which slows one link after another, in both directions. Actors
 * then hear from different majorities, and receive replies to requests that they have given up.
 */
function drawSlowLinks(random: Random, setting: SeriesSetting): FaultSeries[] {
  const { profile, targets, maxDuration } = setting;
  const actors = targets.get("delay") ?? [];
  const threads = new Set(actors.map(({ thread }) => thread)).size;
  const links = threads * (threads - 1) / 2;
  const most = countDensestSeries(profile);
  const wanted = links * drawWithin(random, SLOW_FRACTION);
  // Each series gets about four turns or more, so that the slow links change during the run.
  const length = Math.ceil(Math.min(wanted, most / 4));
  const jitter = drawJitter(random, setting, [1, 2]);
  const turns = Math.ceil(most / length);
  const mean = Math.max(jitter * drawWithin(random, SLOW_TIME), profile.durationMs / turns);
  return Array.from(
    { length },
    () =>
      oneAfterAnother(random, 2 * turns, Math.min(maxDuration, 2 * mean), (ms) => {
        const { name: who, thread } = pick(random, actors);
        const peer = pick(random, actors.filter((actor) => actor.thread !== thread)).name;
        return [{ do: "delay", who, peer, both: true, jitter, for: ms }];
      }),
  );
}

/**
 * Returns a series that calls `draw` with a random duration of up to `longest` milliseconds, and
 * again when that time has passed, until `draw` has returned faults `count` times.
 */
export function oneAfterAnother(
  random: Random,
  count: number,
  longest: number,
  draw: (ms: number) => readonly FaultAction[],
): FaultSeries {
  let left = count;
  let next = -Infinity;
  return (_moment, now) => {
    if (now < next || left === 0) return NONE;
    const ms = Math.ceil(longest * (1 - random.next()));
    next = now + ms;
    const faults = draw(ms);
    if (faults.length > 0) left--;
    return faults;
  };
}

/**
 * Returns a series in which one partition follows another, each between two random sides. A
 * partition cuts many links, so there are a quarter as many as other faults. The network stays
 * whole for a fifth of the turns, so that it can recover. One partition in four isolates a thread.
 * In the others, each actor joins that thread's side with a chance of 40%, for sides of any size.
 */
export function drawPartitions(random: Random, setting: SeriesSetting): FaultSeries | undefined {
  const { profile, targets, maxDuration } = setting;
  const actors = targets.get("partition");
  if (actors === undefined) return undefined;
  const most = Math.ceil(countDensestSeries(profile) / 4);
  const count = logUniform(random, Math.ceil(most / DENSITY_RANGE), most);
  const longest = Math.min(maxDuration, 2 * profile.durationMs / count);
  return oneAfterAnother(random, count, longest, (ms) => {
    if (random.next() < 0.2) return NONE;
    const { name, thread } = pick(random, actors);
    const others = actors.filter((actor) => actor.thread !== thread);
    const side = random.next() < 0.25 ? [] : others.filter(() => random.next() < 0.4);
    const alongside = [...new Set(side.map(({ name }) => name))];
    return [{ do: "partition", who: name, ...(side.length > 0 && { alongside }), for: ms }];
  });
}
