// The series of dense faults that disturb the calls of single methods, while other messages flow.
// They learn the methods during the run, because only a run with faults has those of a recovery.

import type { Random } from "../../actors/mod.ts";
import { pick } from "./choices.ts";
import { drawDelay } from "./network_series.ts";
import type { Moment } from "./profile.ts";
import { EVERY_ACTOR, type FaultAction } from "./schedule.ts";
import {
  countDensestSeries,
  type FaultSeries,
  findActorOn,
  isAllowed,
  listKinds,
  NONE,
  type SeriesSetting,
} from "./series_setting.ts";

/** The chance that a method is disturbed for a turn. */
const METHOD_CHANCE = 0.5;
/** The fraction of the faults on a method that lose its calls. The others make them late. */
const METHOD_LOSS_SHARE = 0.15;
/** The chance that an actor's broadcasts of a method are slow, so that other exchanges overtake them. */
const SLOW_CHANCE = 0.5;
/** The ranges of the delays, as multiples of a timer. */
const LATE_TIMERS = [2, 6] as const;
const SLOW_TIMERS = [0.3, 0.7] as const;
/** How often the faults of a method change in a run, on average. */
const TURNS = 2;

/** Returns a series that loses or delays all calls of a few methods at a time. */
export function drawMethodFaults(
  random: Random,
  setting: SeriesSetting,
  isSelected: (action: string) => boolean = () => true,
): FaultSeries | undefined {
  const kinds = listKinds(setting, ["loss", "delay"]);
  if (kinds.length === 0 || !setting.hasMessages) return undefined;
  return inTurns(random, setting, ({ action }) => isSelected(action) && action, (_, calls) => {
    if (random.next() >= METHOD_CHANCE) return [];
    const kind = random.next() < METHOD_LOSS_SHARE ? kinds[0]! : kinds.at(-1)!;
    // If only some calls are lost, a request reaches a minority of its receivers.
    const effect = kind === "loss"
      ? { share: pick(random, [0.6, 1]) }
      : { by: drawDelay(random, setting, LATE_TIMERS) };
    return [{ do: kind, who: EVERY_ACTOR, ...calls, ...effect }];
  });
}

/** Like {@linkcode drawMethodFaults}, for the methods that are called only after another fault. */
export function drawRecoveryFaults(
  random: Random,
  setting: SeriesSetting,
): FaultSeries | undefined {
  return drawMethodFaults(random, setting, (action) => !setting.actions.has(action));
}

/**
 * Returns a series in which each broadcast misses one receiver. The phases of an exchange then reach
 * different majorities, while the actors still make progress.
 */
export function drawMissedBroadcasts(
  random: Random,
  setting: SeriesSetting,
): FaultSeries | undefined {
  const [kind] = listKinds(setting, ["loss", "delay"]);
  if (kind === undefined) return undefined;
  const receivers = new Map<string, Set<Moment["thread"]>>();
  const lastSentIn = new Map<string, number | undefined>();
  const repeats = new Map<string, number>();
  /** A method is broadcast if at least a third of its calls share their event with the previous one. */
  const findBroadcast = ({ sender, action, thread, sentIn }: Moment): string | false => {
    const key = `${sender} ${action}`;
    const { size } = receivers.getOrInsertComputed(action, () => new Set()).add(thread);
    const balance = (repeats.get(action) ?? 0) + (lastSentIn.get(key) === sentIn ? 2 : -1);
    repeats.set(action, balance);
    lastSentIn.set(key, sentIn);
    return size > 1 && balance >= 0 && key;
  };
  if (!setting.profile.moments.some((one) => isCall(one) && findBroadcast(one))) return undefined;
  return inTurns(random, setting, findBroadcast, ({ sender, action }, calls) => {
    const who = findActorOn(setting.profile, sender);
    const others = [...receivers.get(action)!].filter((thread) => thread !== sender);
    const peer = findActorOn(setting.profile, pick(random, others));
    if (who === undefined || peer === undefined) return [];
    const late = kind === "delay" && { by: drawDelay(random, setting, LATE_TIMERS) };
    const by = drawDelay(random, setting, SLOW_TIMERS);
    return [
      { do: kind, who, peer, ...calls, ...late },
      ...random.next() < SLOW_CHANCE ? [{ do: "delay", who, ...calls, by } as const] : [],
    ];
  });
}

/**
 * Returns a series that calls `draw` when a call arrives, unless the previous turn of the calls with
 * the same key still lasts. Calls without a key are left alone.
 */
function inTurns(
  random: Random,
  setting: SeriesSetting,
  findKey: (moment: Moment) => string | false,
  draw: (moment: Moment, calls: { readonly only: string; readonly for: number }) => FaultAction[],
): FaultSeries {
  const { profile, maxDuration } = setting;
  const changesAt = new Map<string, number>();
  let left = countDensestSeries(profile);
  return (moment, now) => {
    if (left <= 0 || !isCall(moment)) return NONE;
    const key = findKey(moment);
    if (key === false || now < (changesAt.get(key) ?? 0)) return NONE;
    const ms = Math.min(maxDuration, Math.ceil(profile.durationMs / TURNS * (0.5 + random.next())));
    changesAt.set(key, now + ms);
    const only = moment.action.slice(moment.action.indexOf(" ") + 1);
    const faults = draw(moment, { only, for: ms }).filter((fault) => isAllowed(setting, fault));
    left -= Math.sign(faults.length);
    return faults;
  };
}

function isCall({ sender, action }: Moment): boolean {
  return sender !== undefined && action !== "reply";
}
