// Latency distributions that produce identical numbers on every JavaScript engine.

import { InvalidOptionError } from "../../actors/mod.ts";
import { checkNumber } from "../../actors/validate.ts";

/**
 * A latency distribution, given as an inverse cumulative distribution function. The function maps a
 * random number `u`, with 0 <= `u` < 1, to a delay in milliseconds.
 */
export type Latency = (u: number) => number;

/**
 * @throws InvalidOptionError naming `option` if `latency` is not a distribution function, for
 * example a plain number
 */
export function checkLatency(latency: Latency, option: string = "latency"): void {
  if (typeof latency === "function") return;
  throw new InvalidOptionError(
    option,
    latency,
    "a distribution, such as constant(5) or uniform(1, 10)",
  );
}

/**
 * Returns a fixed latency of `ms` milliseconds.
 *
 * @throws InvalidOptionError if `ms` is negative.
 */
export function constant(ms: number): Latency {
  check("constant", ms);
  return withSourceName(`constant(${ms})`, () => ms);
}

/**
 * Returns a latency that is uniformly distributed between `min` and `max` milliseconds.
 *
 * @throws InvalidOptionError unless 0 <= `min` <= `max`.
 */
export function uniform(min: number, max: number): Latency {
  check("min", min);
  check("max", max, min);
  return withSourceName(`uniform(${min}, ${max})`, (u) => min + u * (max - min));
}

/**
 * Returns a latency of `min` milliseconds (default: 0) plus an exponentially distributed delay with
 * a mean of `mean` milliseconds.
 *
 * @throws InvalidOptionError if an argument is negative.
 */
export function exponential(mean: number, min: number = 0): Latency {
  check("mean", mean);
  check("min", min);
  return withSourceName(`exponential(${mean}, ${min})`, (u) => min - mean * ln(1 - u));
}

/**
 * Returns a latency distribution in which some messages are much slower than the rest, so that a
 * test needs far fewer seeds to find a race condition. Most messages take 0.05 to 0.5 ms.
 *
 * @param part Fraction of messages that are slow, between 0 and 1 exclusive. Default: 0.2.
 * @param ms Maximum latency of a slow message in milliseconds, at least 0.5. Default: 5.
 * @throws InvalidOptionError if an argument is out of range.
 *
 * @example
 * ```ts
 * import { everySeed, stragglers } from "troupe/testing";
 * await everySeed(100, (world) => world.advance(1_000), { latency: stragglers() });
 * ```
 */
export function stragglers(part: number = 0.2, ms: number = 5): Latency {
  check("ms", ms, 0.5);
  if (!(part > 0 && part < 1)) {
    throw new InvalidOptionError("latency.part", part, "a number greater than 0 and less than 1");
  }
  return withSourceName(
    `stragglers(${part}, ${ms})`,
    (u) => u < part ? 0.5 + (ms - 0.5) * (u / part) : 0.05 + 0.45 * ((u - part) / (1 - part)),
  );
}

/**
 * Returns a latency distribution that interpolates linearly between measured samples.
 *
 * @param samples Measured latencies in milliseconds, in any order.
 * @throws InvalidOptionError if `samples` is empty or contains a negative number.
 */
export function empirical(samples: readonly number[]): Latency {
  if (samples.length === 0) {
    throw new InvalidOptionError("samples", samples, "at least one latency in milliseconds");
  }
  samples.forEach((sample, i) => check(`samples[${i}]`, sample));
  const sorted = Float64Array.from(samples).sort();
  const last = sorted.length - 1;
  return (u) => {
    const position = u * last;
    const i = Math.floor(position);
    const low = sorted[i]!;
    return low + (position - i) * ((sorted[i + 1] ?? low) - low);
  };
}

/** The size of a latency table. It covers a distribution up to the 99.98th percentile. */
const TABLE_SIZE = 4_096;

/**
 * Returns equally likely values of `latency`. Real threads need such a table, because a function
 * cannot be sent to another thread.
 *
 * @throws InvalidOptionError if `latency` is not a function, or returns an invalid delay
 */
export function tabulateLatency(latency: Latency): number[] {
  checkLatency(latency);
  return Array.from({ length: TABLE_SIZE }, (_, i) => {
    const ms = latency((i + 0.5) / TABLE_SIZE);
    checkNumber(ms, "the result of latency", { unit: "a number of milliseconds", from: 0 });
    return ms;
  });
}

/** Lets a failed test print its options as code. */
function withSourceName(source: string, latency: Latency): Latency {
  return Object.defineProperty(latency, "name", { value: source });
}

function check(name: string, ms: number, min: number = 0): void {
  checkNumber(ms, `latency.${name}`, { unit: "a number of milliseconds", from: min });
}

/** ln 2, as the nearest double. */
const LN2 = 0.6931471805599453;

/**
 * Returns the natural logarithm of `x` > 0, with a relative error below 1e-15. `Math.log` may round
 * differently between engines, which would break determinism, so this uses only operations that
 * IEEE 754 rounds exactly.
 */
export function ln(x: number): number {
  let exponent = 0;
  while (x >= 1.5) {
    x /= 2;
    exponent++;
  }
  while (x < 0.75) {
    x *= 2;
    exponent--;
  }
  // Use the identity ln(x) = 2 artanh(z), and sum the power series of artanh. The series converges
  // quickly, because x has been scaled so that |z| <= 0.2.
  const z = (x - 1) / (x + 1);
  const square = z * z;
  let sum = 0;
  for (let k = 25; k >= 1; k -= 2) sum = sum * square + 1 / k;
  return 2 * z * sum + exponent * LN2;
}
