// Student's t distribution.

/**
 * Degrees of freedom from which Student's t distribution is treated as normal. The two then differ
 * by about 0.1%.
 */
const NORMAL_DEGREES_OF_FREEDOM = 1_000;
const BISECTION_STEPS = 50;

/**
 * Returns the two-sided critical value t of Student's distribution, such that the fraction `p` lies
 * between -t and t.
 *
 * @param degreesOfFreedom at least 1; rounded down
 */
export function studentCriticalValue(p: number, degreesOfFreedom: number): number {
  const degrees = Math.min(Math.floor(degreesOfFreedom), NORMAL_DEGREES_OF_FREEDOM);
  // Bisect on the arctangent of t, which is bounded even for the heavy tails of one degree of
  // freedom.
  let [low, high] = [0, Math.PI / 2];
  for (let i = 0; i < BISECTION_STEPS; i++) {
    const middle = (low + high) / 2;
    if (studentCentralProbability(middle, degrees) < p) low = middle;
    else high = middle;
  }
  return Math.tan(high) * Math.sqrt(degrees);
}

/**
 * Returns the probability between -t and t under Student's distribution, where `angle` is atan(t /
 * sqrt(degrees)). Uses the finite series for integer degrees of freedom.
 */
function studentCentralProbability(angle: number, degrees: number): number {
  const isOdd = degrees % 2 === 1;
  const [sine, cosine] = [Math.sin(angle), Math.cos(angle)];
  let term = isOdd ? cosine : 1;
  let sum = 0;
  for (let k = isOdd ? 3 : 2; k <= degrees; k += 2) {
    sum += term;
    term *= (k - 1) / k * cosine ** 2;
  }
  return isOdd ? 2 / Math.PI * (angle + sine * sum) : sine * sum;
}
