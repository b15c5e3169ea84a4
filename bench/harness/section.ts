/** One row of a benchmark table: a measured value and, optionally, a baseline. */
export interface Row {
  readonly name: string;
  readonly value: number;
  readonly unit: Unit;
  /** The name of the baseline, and its value in the same rounds. */
  readonly reference?: { readonly name: string; readonly value: number };
  /** The ratio `value / reference` of each round. */
  readonly ratios?: readonly number[];
  /** The value of each round. It is used to show the spread when there is no baseline. */
  readonly samples?: readonly number[];
  /** The target for the ratio, such as `>= 0.9`. */
  readonly aim?: string;
}

/** The unit of a value. The empty string means a plain count. */
export type Unit = "/s" | "B/s" | "ms" | "µs" | "B" | "";

/** A group of benchmarks that can be selected by name on the command line. */
export interface Section {
  readonly name: string;
  readonly title: string;
  /**
   * Runs the benchmarks. Returns the rows, and notes that help to interpret them. A long section
   * reports its progress through the callback.
   */
  run(
    report: (text: string) => void,
  ): Promise<{ readonly rows: readonly Row[]; readonly notes?: readonly string[] }>;
}
