// The random choices from which faults are planned.

import type { Random } from "../../actors/mod.ts";

export function pick<T>(random: Random, items: readonly T[]): T {
  return items[random.below(items.length)]!;
}

/**
 * Returns a roughly log-uniform random integer from `min` to `max`. Avoids `Math.exp`, whose
 * rounding depends on the engine.
 */
export function logUniform(random: Random, min: number, max: number): number {
  const starts = [min];
  while (starts.at(-1)! * 2 < max) starts.push(starts.at(-1)! * 2);
  const start = pick(random, starts);
  return Math.min(max, Math.round(start + random.next() * (Math.min(2 * start, max) - start)));
}
