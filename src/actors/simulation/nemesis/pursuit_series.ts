// The series of dense faults that keeps a system in recovery: it cuts off whichever actor has just
// made progress, such as one that has won a vote.

import type { Random } from "../../mod.ts";
import { logUniform } from "./choices.ts";
import { drawJitter } from "./network_series.ts";
import { RECEIPT } from "./profile.ts";
import {
  countDensestSeries,
  type FaultSeries,
  findTargetOn,
  NONE,
  type SeriesSetting,
} from "./series_setting.ts";

/** The range of the chance that a kind of message, such as `tell vote`, leads to a fault. */
const PERCENT = [4, 64] as const;
/** The range of the mean duration, as a multiple of a timer. The others must notice the absence. */
const TIMERS = [2.5, 4.5] as const;
/** The fraction of seeds in which the actor's messages are held. They keep the others in doubt. */
const HOLD_SHARE = 0.7;

/**
 * Returns a series that isolates an actor, or holds what it sends, just before it handles a message.
 * The actor thus changes its state but tells nobody. Any number of actors can be cut off at once,
 * and they return roughly in turn. Returns `undefined` if the setting allows no such fault.
 */
export function drawPursuit(random: Random, setting: SeriesSetting): FaultSeries | undefined {
  const { profile, targets, maxDuration } = setting;
  const kinds = (["partition", "delay"] as const).filter((kind) => targets.has(kind));
  if (kinds.length === 0) return undefined;
  const kind = random.next() < HOLD_SHARE ? kinds.at(-1)! : kinds[0]!;
  const mean = drawJitter(random, setting, TIMERS);
  const percents = new Map<string, number>();
  const returnsAt = new Map<string | undefined, number>();
  let left = countDensestSeries(profile);
  return ({ action, thread }, now) => {
    if (left === 0 || !RECEIPT.test(action) || now < (returnsAt.get(thread) ?? 0)) return NONE;
    const percent = percents.get(action) ?? logUniform(random, ...PERCENT);
    percents.set(action, percent);
    if (random.below(100) >= percent) return NONE;
    const who = findTargetOn(setting, kind, thread);
    if (who === undefined) return NONE;
    const ms = Math.min(maxDuration, Math.ceil(mean * (0.75 + random.next() / 2)));
    returnsAt.set(thread, now + ms);
    left--;
    return [{ do: kind, who, for: ms }];
  };
}
