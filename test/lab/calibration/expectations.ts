// Judges the comparisons of a run: which of them failed, and which faults none of them depends on.

import type { Fault } from "./draw.ts";

/** A comparison of one measurement with the range that the model predicts. */
export interface Expectation {
  /** Names the measurement and its time, independently of the faults. */
  readonly what: string;
  readonly seen: number;
  readonly least: number;
  readonly most: number;
  /** The amount by which a real machine's load may raise the measurement above `most`. */
  readonly noise?: number;
}

/** Compares the measurements of one run with the predicted effects of any list of faults. */
export type Compare = (faults: readonly Fault[]) => Expectation[];

export function listDifferences(expectations: readonly Expectation[]): string[] {
  return expectations
    .filter(({ seen, least, most, noise = 0 }) => !(least <= seen && seen <= most + noise))
    .map(({ what, seen, least, most }) =>
      `${what}: stated ${least === most ? least : `${least} to ${most}`}, seen ${seen}`
    );
}

/** Returns whether a run that behaves as `other` predicts would fail one of `expectations`. */
export function contradicts(
  expectations: readonly Expectation[],
  other: readonly Expectation[],
): boolean {
  const predictions = new Map(other.map((it) => [it.what, it]));
  return expectations.some(({ what, least, most, noise = 0 }) => {
    const predicted = predictions.get(what);
    return predicted !== undefined && (predicted.most < least || predicted.least > most + noise);
  });
}
