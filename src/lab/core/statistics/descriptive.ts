// Computes means, quantiles and cumulative distributions of plain numbers.

export function sorted(samples: readonly number[]): Float64Array {
  return Float64Array.from(samples).sort();
}

/**
 * Returns the `p` quantile (0 <= `p` <= 1), interpolating linearly between samples. Returns NaN if
 * there are no samples.
 *
 * @param ascending the samples in ascending order, as returned by {@linkcode sorted}
 */
export function quantile(ascending: ArrayLike<number>, p: number): number {
  const position = p * (ascending.length - 1);
  const low = Math.floor(position);
  const below = ascending[low];
  if (below === undefined) return NaN;
  const above = ascending[low + 1] ?? below;
  // Interpolating would yield NaN in these cases if a sample is infinite.
  if (position === low || above === below) return below;
  return below + (position - low) * (above - below);
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** Returns the arithmetic mean, or NaN if there are no samples. */
export function mean(samples: ArrayLike<number>): number {
  let sum = 0;
  for (let i = 0; i < samples.length; i++) sum += samples[i]!;
  return sum / samples.length;
}

/** A value `x` and the fraction of samples that are at most `x`. */
type EcdfStep = readonly [x: number, part: number];

/** Returns the empirical cumulative distribution: one step per distinct value, ascending. */
export function ecdf(samples: readonly number[]): readonly EcdfStep[] {
  const ascending = sorted(samples);
  const steps: EcdfStep[] = [];
  for (let i = 0; i < ascending.length; i++) {
    if (ascending[i] !== ascending[i + 1]) steps.push([ascending[i]!, (i + 1) / ascending.length]);
  }
  return steps;
}
