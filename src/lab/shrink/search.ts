// Searches for the smallest schedule that still fails, by removing faults and weakening the
// remaining faults.

import { ddmin } from "../../actors/simulation/search/shrinking.ts";
import type { PlannedFault, PlannedWork, Schedule } from "../scenario/schedule.ts";
import { weakerFaults, weakerSchedules } from "./weaken.ts";

/**
 * Number of seeds with which each simplified schedule is tested, in successive rounds of shrinking.
 * One seed quickly removes irrelevant faults. More seeds also find simpler schedules that fail only
 * rarely.
 */
const SEEDS_PER_ROUND: readonly number[] = [1, 5];

/** Options of `searchSmallest`. */
interface ShrinkSearchOptions {
  readonly schedule: Schedule;
  /** A seed with which `schedule` fails. */
  readonly seed: string;
  readonly probe: Probe;
  readonly budget: Budget;
  /**
   * For each round of shrinking, the number of seeds with which a simplified schedule is tested.
   * Default: {@linkcode SEEDS_PER_ROUND}.
   */
  readonly seeds?: readonly number[];
  /** Name of the shrinking phase, which is passed to `onProgress`. */
  readonly phase: string;
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: ShrinkProgress) => void;
  /** The clock for the time budget, in milliseconds. Default: `performance.now`. */
  readonly now?: () => number;
}

/** The smallest failing schedule that a search found, with its seed and the log of attempts. */
interface ShrinkSearchResult {
  readonly schedule: Schedule;
  readonly seed: string;
  readonly log: readonly Attempt[];
  readonly runs: number;
  /** True if nothing more can be removed or weakened. False if the budget ran out first. */
  readonly complete: boolean;
}

type Item = { readonly fault: PlannedFault } | { readonly work: PlannedWork };

class OutOfBudget extends Error {}

/**
 * Finds the smallest schedule that still fails. Alternates between removing faults and making them
 * milder until neither helps. Then repeats, testing each simplification with more seeds.
 *
 * Several seeds are tested because a simplification also alters the run's random choices. The
 * simplification is kept if any seed still fails, and the search continues with that seed.
 *
 * @throws the signal's reason if the search is aborted
 */
export async function searchSmallest(options: ShrinkSearchOptions): Promise<ShrinkSearchResult> {
  return await new ShrinkSearch(options).run();
}

class ShrinkSearch {
  readonly #options: ShrinkSearchOptions;
  readonly #now: () => number;
  readonly #began: number;
  readonly #log: Attempt[] = [];
  #schedule: Schedule;
  #seed: string;
  #runs = 0;
  #seedsPerChange = 1;

  constructor(options: ShrinkSearchOptions) {
    this.#options = options;
    this.#now = options.now ?? (() => performance.now());
    this.#began = this.#now();
    this.#schedule = options.schedule;
    this.#seed = options.seed;
  }

  /**
   * Simplifies the schedule in rounds with more and more seeds, until nothing helps or the budget
   * runs out.
   */
  async run(): Promise<ShrinkSearchResult> {
    let complete = true;
    try {
      for (const width of this.#options.seeds ?? SEEDS_PER_ROUND) {
        this.#seedsPerChange = width;
        await this.#simplifyToFixpoint();
      }
    } catch (error) {
      if (!(error instanceof OutOfBudget)) throw error;
      complete = false;
    }
    return {
      schedule: this.#schedule,
      seed: this.#seed,
      log: this.#log,
      runs: this.#runs,
      complete,
    };
  }

  /** Alternates between removing and weakening faults until neither changes the schedule. */
  async #simplifyToFixpoint(): Promise<void> {
    for (;;) {
      const fewer = await this.#removeItems();
      const weaker = await this.#weaken();
      if (!fewer && !weaker) return;
    }
  }

  /** Removes faults and workload actions by delta debugging. Returns whether any were removed. */
  async #removeItems(): Promise<boolean> {
    const { faults, work } = this.#schedule;
    const items: Item[] = [
      ...faults.map((fault) => ({ fault })),
      ...work.map((one) => ({ work: one })),
    ];
    const left = await ddmin(items, (some) => {
      const gone = items.filter((item) => !some.includes(item)).map(idOf);
      const kept = some.map(idOf);
      const what = gone.length < kept.length
        ? `without ${gone.join(", ")}`
        : kept.length === 0
        ? "no faults or work"
        : `only ${kept.join(", ")}`;
      return this.#tryCandidate(what, {
        ...this.#schedule,
        faults: some.flatMap((item) => "fault" in item ? [item.fault] : []),
        work: some.flatMap((item) => "work" in item ? [item.work] : []),
      });
    });
    return left.length < items.length;
  }

  /**
   * Weakens each fault, then the schedule as a whole, keeping every change that still fails.
   * Returns whether anything changed.
   */
  async #weaken(): Promise<boolean> {
    let changed = false;
    for (let i = 0; i < this.#schedule.faults.length; i++) {
      changed = await this.#applyGreedily(() => this.#weakerAt(i)) || changed;
    }
    return await this.#applyGreedily(() => weakerSchedules(this.#schedule)) || changed;
  }

  /** Yields copies of the schedule in which the fault at index `i` is milder. */
  *#weakerAt(i: number): Iterable<{ readonly what: string; readonly item: Schedule }> {
    const { faults } = this.#schedule;
    const fault = faults[i];
    if (fault === undefined) return;
    for (const { what, item } of weakerFaults(fault)) {
      yield { what, item: { ...this.#schedule, faults: faults.with(i, item) } };
    }
  }

  /**
   * Tries `candidates` in order, and starts over with new candidates after each accepted change.
   * Returns whether any change was accepted.
   */
  async #applyGreedily(
    candidates: () => Iterable<{ readonly what: string; readonly item: Schedule }>,
  ): Promise<boolean> {
    let changed = false;
    for (;;) {
      let helped = false;
      for (const { what, item } of candidates()) {
        if (!await this.#tryCandidate(what, item)) continue;
        helped = changed = true;
        break;
      }
      if (!helped) return changed;
    }
  }

  /**
   * Runs a candidate schedule, and adopts it if some seed still fails. Logs the attempt, and throws
   * `OutOfBudget` if no budget is left.
   */
  async #tryCandidate(what: string, schedule: Schedule): Promise<boolean> {
    const { signal, budget, probe, onProgress, phase } = this.#options;
    signal?.throwIfAborted();
    const ms = this.#now() - this.#began;
    if (this.#runs >= budget.runs || ms >= budget.ms) throw new OutOfBudget();
    const seeds = this.#seeds();
    const before = this.#runs;
    const seedIndex = await probe(schedule, seeds, (runs) => {
      this.#runs += runs;
      signal?.throwIfAborted();
    });
    const kept = seedIndex !== undefined;
    const size = schedule.faults.length + schedule.work.length;
    this.#log.push({
      what,
      runs: this.#runs - before,
      kept,
      size,
      ...(kept && { seed: seeds[seedIndex]! }),
    });
    if (kept) {
      this.#schedule = schedule;
      this.#seed = seeds[seedIndex]!;
    }
    const faults = this.#schedule.faults.length;
    onProgress?.({ phase, runs: this.#runs, ms, faults, seeds: this.#seedsPerChange });
    return kept;
  }

  /**
   * Returns the seeds to test a change with: the current seed, then small integers, which are easy
   * to type.
   */
  #seeds(): string[] {
    const seeds = [this.#seed];
    for (let n = 1; seeds.length < this.#seedsPerChange; n++) {
      if (String(n) !== this.#seed) seeds.push(String(n));
    }
    return seeds;
  }
}

function idOf(item: Item): string {
  return "fault" in item ? item.fault.id : item.work.id;
}

/**
 * Runs a schedule with each of `seeds`, and returns the index of the first seed that reproduces the
 * failure, or undefined if none does. Calls the callback `ran` with the number of completed runs.
 */
export type Probe = (
  schedule: Schedule,
  seeds: readonly string[],
  ran: (runs: number) => void,
) => Promise<number | undefined>;

/** Limits on the cost of shrinking. */
export interface Budget {
  /** Maximum number of runs. */
  readonly runs: number;
  /** Maximum real time, in milliseconds. */
  readonly ms: number;
}

/** One simplification that the shrinker tried. */
export interface Attempt {
  /** Description of the change, such as `without f3, f4` or `f2: for 900 -> 450`. */
  readonly what: string;
  /** Number of seeds that the change was tested with. */
  readonly runs: number;
  /** Whether the schedule still failed, so that the change was kept. */
  readonly kept: boolean;
  /** The seed with which the changed schedule failed. */
  readonly seed?: string;
  /** Number of faults and workload actions in the changed schedule. */
  readonly size: number;
}

/** The progress of {@linkcode shrink}. */
export interface ShrinkProgress {
  /** Always `actors`. */
  readonly phase: string;
  /** Number of runs so far. */
  readonly runs: number;
  /** Elapsed real time, in milliseconds. */
  readonly ms: number;
  /** Number of faults in the smallest failing schedule so far. */
  readonly faults: number;
  /** Number of seeds with which each simplified schedule is currently tested. */
  readonly seeds: number;
}
