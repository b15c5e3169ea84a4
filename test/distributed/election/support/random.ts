// Random numbers that a seed determines, for tests.

import { Draws } from "../../../../src/simulation/draws.ts";

/** Numbers from 0 to below 1. */
export function seeded(seed: number): () => number {
  const draws = new Draws(`${seed}/test`);
  let drawn = 0;
  return () => draws.at(drawn++, 0);
}

/** A number from `from` to below `to`. */
export function between(rnd: () => number, from: number, to: number): number {
  return from + rnd() * (to - from);
}

/** One of `items`. */
export function pick<T>(rnd: () => number, items: readonly T[]): T {
  return items[Math.floor(rnd() * items.length)]!;
}
