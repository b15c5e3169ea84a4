// The series of dense faults in which each broadcast misses one receiver. The phases of an exchange
// then reach different majorities, while the actors still make progress.

import type { Random } from "../../mod.ts";
import { pick } from "./choices.ts";
import { drawDelay } from "./network_series.ts";
import type { FaultAction } from "./schedule.ts";
import {
  countDensestSeries,
  type FaultSeries,
  findTargetOn,
  NONE,
  type SeriesSetting,
} from "./series_setting.ts";

/** The fraction of seeds in which the missed receiver gets nothing. Otherwise, its call is late. */
const LOSS_SHARE = 0.7;
/** The chance that an actor's calls of a method miss a receiver. */
const MISS_CHANCE = 0.85;
/** The chance that those calls are slow for all receivers, so that other exchanges overtake them. */
const SLOW_CHANCE = 0.45;
/** The ranges of the delays, as multiples of a timer. */
const LATE_TIMERS = [1, 3] as const;
const SLOW_TIMERS = [0.3, 0.7] as const;
/** How often each sender's faults change in a run, on average. */
const TURNS = 2;

/** Returns `undefined` if the actors do not broadcast, or if the setting allows no such fault. */
export function drawMissedBroadcasts(
  random: Random,
  setting: SeriesSetting,
): FaultSeries | undefined {
  const { profile, targets, maxDuration } = setting;
  const kinds = (["loss", "delay"] as const).filter((kind) => targets.has(kind));
  if (kinds.length === 0 || profile.broadcasts.length === 0) return undefined;
  const kind = random.next() < LOSS_SHARE ? kinds[0]! : kinds.at(-1)!;
  const broadcasts = new Map(profile.broadcasts);
  const changesAt = new Map<string, number>();
  let left = countDensestSeries(profile);
  return ({ action, sender }, now) => {
    const only = action.slice(action.indexOf(" ") + 1);
    const receivers = sender === undefined ? undefined : broadcasts.get(only);
    const key = `${sender} ${only}`;
    if (left === 0 || receivers === undefined || now < (changesAt.get(key) ?? 0)) return NONE;
    const who = findTargetOn(setting, kind, sender);
    if (who === undefined) return NONE;
    const ms = Math.min(maxDuration, Math.ceil(profile.durationMs / TURNS * (0.5 + random.next())));
    changesAt.set(key, now + ms);
    left--;
    const faults: FaultAction[] = [];
    const missed = pick(random, receivers.filter((thread) => thread !== sender));
    const peer = profile.actors.find(({ thread }) => thread === missed)?.name;
    if (peer !== undefined && random.next() < MISS_CHANCE) {
      const late = kind === "delay" && { by: drawDelay(random, setting, LATE_TIMERS) };
      faults.push({ do: kind, who, peer, only, ...late, for: ms });
    }
    if (targets.has("delay") && random.next() < SLOW_CHANCE) {
      faults.push({
        do: "delay",
        who,
        only,
        by: drawDelay(random, setting, SLOW_TIMERS),
        for: ms,
      });
    }
    return faults;
  };
}
