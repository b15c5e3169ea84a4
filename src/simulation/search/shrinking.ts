// Minimizes a failing test by removing steps and faults, and by shortening faults.

import { listCauses } from "../../actors/error_causes.ts";
import { ActorError, InvalidOptionError, TroupeError } from "../../actors/mod.ts";
import { isUserLocation, listLocations } from "../../actors/runtime/core/stack_frames.ts";
import { checkFunction } from "../../actors/validate.ts";
import type { ScheduledFault } from "../nemesis/schedule.ts";
import { isError } from "../../actors/util/is_error.ts";

/** The maximum number of test runs for one minimization. */
const MAX_SHRINK_RUNS = 500;
/** The number of seeds to try for each step that is left out, and the total number of runs. */
const [MAX_OTHER_SEEDS, MAX_OTHER_SEED_RUNS] = [200, 2_000];
/** The location of a frame in an installed or remote package, such as an assertion library. */
const LIBRARY_LOCATION = /[\\/]node_modules[\\/]|\/npm\/registry\.|^https?:/;

/** Runs and records the named steps of a test, and skips the steps that shrinking has removed. */
export class TestSteps {
  readonly #only: ReadonlySet<string> | undefined;
  readonly #taken: string[] = [];
  readonly #seen = new Map<string, number>();

  /** @param only the names of the steps to run. Default: all steps. */
  constructor(only: readonly string[] | undefined) {
    if (only !== undefined && !Array.isArray(only)) {
      throw new InvalidOptionError("steps", only, "an array of step names");
    }
    this.#only = only && new Set(only);
  }

  /** The names of the steps that ran, in order. A repeated name is numbered, such as `name (2)`. */
  get taken(): readonly string[] {
    return this.#taken;
  }

  /** Returns `undefined` without calling `act` if the step is excluded. */
  take<T>(what: string, act: () => T): T | undefined {
    checkFunction(act, "act");
    const times = (this.#seen.get(what) ?? 0) + 1;
    this.#seen.set(what, times);
    const name = times === 1 ? what : `${what} (${times})`;
    if (this.#only !== undefined && !this.#only.has(name)) return undefined;
    this.#taken.push(name);
    return act();
  }
}

/** Returns a minimal subset of `steps` with which the test still `fails`. */
export function minimizeSteps<Step>(
  steps: readonly Step[],
  fails: (steps: readonly Step[]) => Promise<boolean>,
): Promise<readonly Step[]> {
  let runs = 0;
  return ddmin(steps, async (left) => ++runs <= MAX_SHRINK_RUNS && await fails(left));
}

/** Removes faults, and then halves each duration, for as long as the test still `fails`. */
export async function minimizeFaults(
  all: readonly ScheduledFault[],
  fails: (faults: readonly ScheduledFault[]) => Promise<boolean>,
): Promise<readonly ScheduledFault[]> {
  let faults = await minimizeSteps(all, fails);
  for (const [i, fault] of faults.entries()) {
    for (let ms = Math.floor((fault.for ?? 0) / 2); ms >= 1; ms = Math.floor(ms / 2)) {
      const shorter = faults.with(i, { ...fault, for: ms });
      if (!await fails(shorter)) break;
      faults = shorter;
    }
  }
  return faults;
}

/** The smallest failing case so far: a seed and the steps with which it fails. */
interface FailingCase {
  readonly seed: number;
  readonly steps: readonly string[];
}

/**
 * Tries to remove more steps from a failing test by running it with other seeds. With a fixed seed,
 * a message's random latency depends on how many messages were sent before it. Removing an
 * irrelevant step can therefore change the timing and hide the failure, while another seed still
 * shows it.
 */
export async function minimizeAcrossSeeds(
  found: FailingCase,
  fails: (seed: number, steps: readonly string[]) => Promise<boolean>,
): Promise<FailingCase> {
  let [smallest, runs] = [found, 0];
  for (const step of found.steps) {
    const steps = smallest.steps.filter((other) => other !== step);
    for (
      let seed = 1;
      seed <= MAX_OTHER_SEEDS && steps.length > 1 && runs++ < MAX_OTHER_SEED_RUNS;
      seed++
    ) {
      if (!await fails(seed, steps)) continue;
      smallest = { seed, steps };
      break;
    }
  }
  return smallest;
}

/**
 * Returns a key for comparing failures: the error's name and first line, without the parts that
 * change when a run shrinks. These are numbers, the advice after the first sentence of a failed
 * call, and the values after a colon in a test's own error. Such an error's key also has the place
 * that threw it, because all assertions share a few messages.
 */
export function failureSignature(error: unknown): string {
  const { name, message } = isError(error) ? error : { name: "", message: String(error) };
  let end = /\n|: /;
  if (error instanceof ActorError) end = /\n|\. /;
  else if (error instanceof TroupeError) end = /\n/;
  const text = `${name} ${message.split(end, 1)[0]}`.replace(/\d+(\.\d+)?/g, "#");
  return `${text} ${locateAssertion(error) ?? ""}`;
}

/**
 * Returns the place outside troupe and libraries, such as `bank.test.js:12:5`, that threw `error` or
 * its innermost cause. Returns undefined if that is one of troupe's errors, whose texts differ.
 */
export function locateAssertion(error: unknown): string | undefined {
  const innermost = isError(error) ? listCauses(error).at(-1) : undefined;
  if (innermost === undefined || innermost instanceof TroupeError) return undefined;
  return listLocations(String(innermost.stack))
    .find((location) => isUserLocation(location) && !LIBRARY_LOCATION.test(location))
    ?.replace(/\?.*?(?=:\d+:\d+$)/, "").replace(/^.*[\\/]/, "");
}

/**
 * Minimizes a failing list with Zeller's delta debugging algorithm. Removes halves, then quarters
 * and so on, until no single item can be removed. The result is deterministic if `fails` is.
 *
 * @param fails returns whether a subset still fails. The full list is assumed to fail.
 */
export async function ddmin<T>(
  items: readonly T[],
  fails: (left: readonly T[]) => Promise<boolean>,
): Promise<readonly T[]> {
  let left = items;
  if (left.length === 0 || await fails([])) return [];
  let size = Math.ceil(left.length / 2);
  for (;;) {
    const before = left.length;
    for (let from = 0; from < left.length && left.length > 1;) {
      const without = [...left.slice(0, from), ...left.slice(from + size)];
      if (without.length > 0 && await fails(without)) left = without;
      else from += size;
    }
    // Repeat until nothing changes, because removing one item can make an earlier item removable.
    if (size === 1 && left.length === before) return left;
    if (size > 1) size = Math.min(Math.ceil(size / 2), Math.max(1, left.length));
  }
}
