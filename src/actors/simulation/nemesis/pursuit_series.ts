// The series of dense faults that keeps a system in recovery: it cuts off whichever actor has just
// made progress, such as one that has won a vote.

import type { Random } from "../../mod.ts";
import { logUniform, pick } from "./choices.ts";
import { drawJitter } from "./network_series.ts";
import {
  countDensestSeries,
  type FaultSeries,
  NONE,
  type SeriesSetting,
} from "./series_setting.ts";

const RECEIPT = /^(ask|tell|reply)/;
/** The range of the chance that a kind of message, such as `tell vote`, leads to a fault. */
const PERCENT = [4, 64] as const;
/** The range of the mean duration, as a multiple of a timer. The others must notice the absence. */
const TIMERS = [2, 5] as const;

/**
 * Returns a series that isolates an actor, or holds what it sends, just before it handles a message.
 * The actor thus changes its state but tells nobody. Any number of actors can be cut off at once,
 * and they return roughly in turn. Returns `undefined` if the setting allows no such fault.
 */
export function drawPursuit(random: Random, setting: SeriesSetting): FaultSeries | undefined {
  const { profile, targets, maxDuration } = setting;
  const kinds = (["partition", "delay"] as const).filter((kind) => targets.has(kind));
  if (kinds.length === 0) return undefined;
  const kind = pick(random, kinds);
  const mean = drawJitter(random, setting, TIMERS);
  const percents = new Map<string, number>();
  const returnsAt = new Map<string | undefined, number>();
  let left = countDensestSeries(profile);
  return ({ action, thread }, now) => {
    if (left === 0 || !RECEIPT.test(action) || now < (returnsAt.get(thread) ?? 0)) return NONE;
    const percent = percents.get(action) ?? logUniform(random, ...PERCENT);
    percents.set(action, percent);
    if (random.below(100) >= percent) return NONE;
    const target = targets.get(kind)!.find((actor) => actor.thread === thread);
    if (target === undefined) return NONE;
    const ms = Math.min(maxDuration, Math.ceil(mean * (0.5 + random.next())));
    returnsAt.set(thread, now + ms);
    left--;
    return [{ do: kind, who: target.name, for: ms }];
  };
}
