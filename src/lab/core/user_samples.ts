// Validates and collects the samples that a user's own code records during a run.

import { InvalidOptionError } from "../../actors/mod.ts";
import { checkNumber } from "../../actors/validate.ts";
import type { Samples } from "./results/run_result.ts";
import type { Writable } from "./faults/fired_faults.ts";
import { durationsOf, type Interval, type NamedSamples, type RunEnd } from "./samples.ts";

const UNITS: readonly unknown[] = ["count", "ms", "bytes", "part"] satisfies Samples["unit"][];
const MAX_NAME_LENGTH = 64;
const NAME = /^\p{L}[\p{L}\p{N}_-]*(\.[\p{L}\p{N}_-]+)*$/u;
/** A name with such an ending could not be distinguished from a statistic, such as `hops.max`. */
const STATISTIC_SUFFIX = /\.(mean|min|max|sum|n|p\d+(\.\d+)?)$/;
/** Limits the size of a result if a name contains an ID by mistake. */
const MAX_NAMES = 1_000;

interface Series {
  readonly unit: Samples["unit"];
  readonly values: number[];
  readonly intervals: Interval[];
}

/** The user's own samples in one run. */
export class UserSamples {
  readonly #series = new Map<string, Series>();
  readonly #builtIn: readonly string[];

  /** @param builtIn the names that the run itself measures, with all names below them */
  constructor(builtIn: readonly string[]) {
    this.#builtIn = builtIn;
  }

  /** @throws InvalidOptionError if the name, value or unit is invalid */
  record(name: unknown, value: unknown, unit: unknown = "count"): void {
    this.#checkName(name);
    checkNumber(value, `the sample "${name}"`, {}, "a finite number");
    this.#seriesOf(name, unit).values.push(value);
  }

  /**
   * Records how long `work` takes on the clock `now`, and returns its result.
   *
   * @throws InvalidOptionError if the name is invalid, or `work` is not a function
   */
  async time<T>(name: unknown, work: () => T | PromiseLike<T>, now: () => number): Promise<T> {
    this.#checkName(name);
    if (typeof work !== "function") {
      const hint = `Pass the work as a function: time("${name}", () => ...).`;
      throw new InvalidOptionError("work", work, "a function", { hint });
    }
    const interval: Writable<Interval> = { from: now() };
    this.#seriesOf(name, "ms").intervals.push(interval);
    try {
      const result = await work();
      interval.to = now();
      return result;
    } catch (error) {
      interval.failedAt = now();
      throw error;
    }
  }

  toSamples(end: RunEnd): NamedSamples {
    return Object.fromEntries([...this.#series].map(([name, { unit, values, intervals }]) => {
      const timed = durationsOf(intervals, end);
      return [name, { unit, values: [...values, ...timed.values], unfinished: timed.unfinished }];
    }));
  }

  #checkName(name: unknown): asserts name is string {
    const reject = (expected: string): never => {
      throw new InvalidOptionError("the name of a sample", name, expected);
    };
    if (typeof name !== "string" || name.length > MAX_NAME_LENGTH || !NAME.test(name)) {
      return reject(
        `a letter followed by letters, digits, "_", "-" or ".", at most ${MAX_NAME_LENGTH} in all`,
      );
    }
    if (STATISTIC_SUFFIX.test(name)) {
      reject('a name that does not end with a statistic such as ".max" or ".p90"');
    }
    if (this.#builtIn.some((taken) => name === taken || name.startsWith(`${taken}.`))) {
      reject("a name that no built-in measurement uses");
    }
    if (this.#series.size >= MAX_NAMES && !this.#series.has(name)) {
      reject(`one of the ${MAX_NAMES} names that the run has already used, which is the limit`);
    }
  }

  #seriesOf(name: string, unit: unknown): Series {
    const field = `the unit of the sample "${name}"`;
    if (!UNITS.includes(unit)) {
      throw new InvalidOptionError(field, unit, '"count", "ms", "bytes" or "part"');
    }
    const series = this.#series.get(name) ??
      { unit: unit as Samples["unit"], values: [], intervals: [] };
    if (series.unit !== unit) {
      throw new InvalidOptionError(field, unit, `"${series.unit}", as in its earlier samples`);
    }
    this.#series.set(name, series);
    return series;
  }
}
