// The faults in which a wall clock jumps, and those in which a monotonic clock drifts.

import type { Random } from "../../actors/mod.ts";
import { logUniform, pick } from "./choices.ts";
import { oneAfterAnother } from "./network_series.ts";
import type { FaultAction } from "./schedule.ts";
import type { FaultSeries, SeriesSetting } from "./series_setting.ts";

/** The range of the size of a jump, in milliseconds. */
const SKEW_MS = [100, 60_000] as const;
/** The mean number of faults of one series. */
const TURNS = 2;
const MAX_WRONG_CLOCKS = 4;
/** The fraction of seeds in which wall clocks are wrong. That matters only with other faults. */
const JUMP_SHARE = 0.3;
/** The fraction of seeds in which clocks drift, if the user states a bound. */
const DRIFT_SHARE = 0.5;

/** Returns whether a seed gets wrong wall clocks in addition to its other faults. */
export function drawsJumps(random: Random, { targets }: SeriesSetting): boolean {
  return targets.has("clock") && (targets.size === 1 || random.next() < JUMP_SHARE);
}

/**
 * Returns faults that make each clock as fast or as slow as the bound allows, by thread. Rates
 * multiply, so a thread gets one fault, and a group, whose members may be anywhere, gets none.
 */
export function drawDrifts(
  random: Random,
  { targets, maxClockDrift, maxDuration }: SeriesSetting,
): Map<string | undefined, FaultAction> {
  if (maxClockDrift === 0 || random.next() >= DRIFT_SHARE) return new Map();
  const named = targets.get("clock")?.filter(({ name }) => !name.endsWith("/*")) ?? [];
  return new Map(named.map(({ name, thread }) => {
    const rate = 1 + pick(random, [-1, 1]) * maxClockDrift;
    return [thread, { do: "clock", who: name, rate, for: maxDuration }];
  }));
}

/** Returns an offset of a wall clock in milliseconds, which is ahead or behind. */
export function drawSkew(random: Random): number {
  return pick(random, [-1, 1]) * logUniform(random, ...SKEW_MS);
}

/** Returns series that each set one wall clock after another wrong, for a part of the run. */
export function drawWrongClocks(random: Random, setting: SeriesSetting): FaultSeries[] {
  const { profile, targets, maxDuration } = setting;
  const actors = targets.get("clock") ?? [];
  const longest = Math.min(maxDuration, 2 * profile.durationMs / TURNS);
  return actors.slice(0, MAX_WRONG_CLOCKS).map(() =>
    oneAfterAnother(random, 2 * TURNS, longest, (ms) => [
      { do: "clock", who: pick(random, actors).name, skew: drawSkew(random), for: ms },
    ])
  );
}
