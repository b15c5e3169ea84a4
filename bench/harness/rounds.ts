import process from "node:process";
import { median } from "../../test/support/statistics.ts";

/** Takes one measurement and returns its value. */
export type Measure = () => number | Promise<number>;

/** The values of each contestant, one per round. */
export type Results<K extends string> = Readonly<Record<K, readonly number[]>>;

/**
 * Measures all contestants in turn for `count` rounds, so that a slow period of the machine affects
 * them equally. The order is reversed in every other round to cancel out cache effects.
 * `--rounds 1` reduces any measurement to one round after at most one warm-up, for a quick check.
 *
 * @param warmUps the number of extra initial rounds whose results are discarded
 */
export async function runRounds<K extends string>(
  count: number,
  contestants: Readonly<Record<K, Measure>>,
  warmUps = 1,
): Promise<Results<K>> {
  if (process.env["BENCH_ROUNDS"] === "1") [count, warmUps] = [1, Math.min(warmUps, 1)];
  const names = Object.keys(contestants) as K[];
  const results = Object.fromEntries(names.map((name) => [name, []])) as unknown as Record<
    K,
    number[]
  >;
  for (let round = -warmUps; round < count; round++) {
    for (const name of round % 2 === 0 ? names : names.toReversed()) {
      const value = await contestants[name]();
      if (round >= 0) results[name].push(value);
    }
  }
  return results;
}

/** Runs `work` and returns its duration in milliseconds. */
export async function timed(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return performance.now() - startedAt;
}

/**
 * Returns the `Row` fields that compare contestant `own` with `other`: both medians, and the ratio
 * in each round.
 */
export function compare<K extends string>(
  results: Results<K>,
  own: K,
  other: K,
  otherName: string,
): { value: number; reference: { name: string; value: number }; ratios: readonly number[] } {
  const reference = results[other];
  return {
    value: median(results[own]),
    reference: { name: otherName, value: median(reference) },
    ratios: results[own].map((value, round) => value / (reference[round] ?? NaN)),
  };
}
