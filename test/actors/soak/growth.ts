import { median } from "../../support/statistics.ts";

/**
 * By how much `looks` grew from the first to the last, by the median of the slopes between any two
 * (Theil and Sen): a few looks that were off change nothing.
 *
 * @param looks at equal distances, two at least
 */
export function growth(looks: readonly number[]): number {
  const slopes = looks.flatMap((from, i) =>
    looks.slice(i + 1).map((to, distance) => (to - from) / (distance + 1))
  );
  return median(slopes) * (looks.length - 1);
}
