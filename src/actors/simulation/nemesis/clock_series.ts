// The faults in which a wall clock jumps. The monotonic clock and the timers are not affected.

import type { Random } from "../../mod.ts";
import { logUniform, pick } from "./choices.ts";
import { oneAfterAnother } from "./network_series.ts";
import type { FaultSeries, SeriesSetting } from "./series_setting.ts";

/** The range of the size of a jump, in milliseconds. */
const SKEW_MS = [100, 60_000] as const;
/** The mean number of faults of one series. */
const TURNS = 3;

/** Returns an offset of a wall clock in milliseconds, which is ahead or behind. */
export function drawSkew(random: Random): number {
  return pick(random, [-1, 1]) * logUniform(random, ...SKEW_MS);
}

/** Returns series that each set one wall clock after another wrong, for a part of the run. */
export function drawWrongClocks(random: Random, setting: SeriesSetting): FaultSeries[] {
  const { profile, targets, maxDuration } = setting;
  const actors = targets.get("clock") ?? [];
  const longest = Math.min(maxDuration, 2 * profile.durationMs / TURNS);
  return actors.slice(0, 2).map(() =>
    oneAfterAnother(random, 2 * TURNS, longest, (ms) => [
      { do: "clock", who: pick(random, actors).name, skew: drawSkew(random), for: ms },
    ])
  );
}
