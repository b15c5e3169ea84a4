// The series of dense faults that disturbs the calls of one method, while other messages flow.

import type { Random } from "../../mod.ts";
import { pick } from "./choices.ts";
import { drawDelay, drawJitter, oneAfterAnother } from "./network_series.ts";
import { EVERY_ACTOR } from "./schedule.ts";
import { countDensestSeries, type FaultSeries, type SeriesSetting } from "./series_setting.ts";

/** The range of the longest duration, as a multiple of a timer. */
const TIMERS = [4, 12] as const;
/** The range of the delay of a call, as a multiple of a timer. */
const DELAY_TIMERS = [1, 5] as const;

/**
 * Returns a series that loses or delays the calls of one method after another, from one actor or from
 * all. Returns `undefined` if the setting allows no such fault.
 */
export function drawMethodFaults(random: Random, setting: SeriesSetting): FaultSeries | undefined {
  const { profile, targets, maxDuration } = setting;
  const kinds = (["loss", "delay"] as const).filter((kind) => targets.has(kind));
  if (kinds.length === 0 || profile.methods.length === 0) return undefined;
  const count = Math.ceil(countDensestSeries(profile) / 4);
  const longest = Math.max(drawJitter(random, setting, TIMERS), 2 * profile.durationMs / count);
  return oneAfterAnother(random, count, Math.min(maxDuration, longest), (ms) => {
    const kind = pick(random, kinds);
    const who = random.next() < 0.5 ? EVERY_ACTOR : pick(random, targets.get(kind)!).name;
    // If only some calls are lost, a request reaches a minority of its receivers.
    const share = kind === "loss" && random.next() < 0.5 && { share: 0.6 };
    const delay = kind === "delay" && { by: drawDelay(random, setting, DELAY_TIMERS) };
    return [{ do: kind, who, only: pick(random, profile.methods), ...share, ...delay, for: ms }];
  });
}
