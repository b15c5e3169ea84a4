// Implements the seed search of `troupe test`, which runs tests in several processes with different
// seeds.

import { spawn } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { TroupeError } from "../../actors/mod.ts";
import { type Coverage, type CoverageRequirements, mergeCoverage } from "../search/coverage.ts";
import { OrderingCounter, type SearchReport, type Seen } from "../search/seeds.ts";

/** Number of seeds in the first batch of each parallel job. */
const FIRST_BATCH_SEEDS = 20;
/** Batches grow until one takes this long, at which point process start-up time is negligible. */
const TARGET_BATCH_MS = 8_000;

/** Generous, because on a busy machine a process may still be starting at the time limit. */
const DEFAULT_GRACE_MS = 15_000;

/**
 * Determines when a search without a seed limit stops. Each run of a test (a world) may deliver
 * messages in an order not seen before. The search stops when every test needs more than about this
 * many runs to find one new order.
 */
const WORLDS_PER_NEW_ORDER = 1_000;

/** A line that `process.emitWarning` prints. */
const WARNING = /^(?:\(node:\d+\) )?Warning: (.+)$/gm;

interface SeedSearch {
  /** A program and its arguments that run tests with `everySeed`. */
  readonly command: readonly [program: string, ...args: string[]];
  readonly cwd: string;
  /** The first seed, a non-negative integer. */
  readonly from: number;
  /** Maximum number of seeds. With `Infinity`, the search stops when new orders become rare. */
  readonly seeds: number;
  /** Time limit in milliseconds, after which no new seed is started. */
  readonly ms: number;
  /** Number of test processes that run in parallel. */
  readonly jobs: number;
  readonly signal: AbortSignal;
  /** Extra milliseconds that running seeds get to finish after the time limit. Default: 15,000. */
  readonly graceMs?: number;
  /** Called after each batch with the total number of seeds that have passed. */
  readonly onProgress?: (seeds: number) => void;
}

/** The totals of one `everySeed` call over all processes. */
interface SearchTotal {
  readonly seen: Seen;
  readonly coverage: Coverage;
  readonly requirements: CoverageRequirements;
}

interface SeedSearchResult {
  /** Number of seeds that passed. */
  readonly seeds: number;
  /** For each `everySeed` call in the tests, the combined statistics of its passing runs. */
  readonly searches: readonly SearchTotal[];
  /** The distinct warnings that the test processes printed. */
  readonly warnings: readonly string[];
  /** The failure that stopped the search. Its seed is undefined if it was outside `everySeed`. */
  readonly failure?: { readonly seed: number | undefined; readonly output: string } | undefined;
  /** A batch that outlasted the grace period. One of its seeds hangs or is very slow. */
  readonly unfinished?: readonly [first: number, last: number] | undefined;
}

/**
 * The tests given to `troupe test` passed, but none of them calls `everySeed`, so there are no
 * seeds to search. Wrap a test in `everySeed` from `troupe/testing`.
 */
class NoSeedsError extends TroupeError {
  readonly code = "no_seeds";

  constructor() {
    super(
      "The tests passed, but no test calls everySeed(), so there are no seeds to search. Wrap " +
        "a test in everySeed() from troupe/testing.",
    );
  }
}

/**
 * Runs the test command in parallel processes, each with its own batch of seeds, until a test fails
 * or a limit is reached.
 *
 * @throws NoSeedsError if the command runs no seeds
 */
export async function searchSeeds(search: SeedSearch): Promise<SeedSearchResult> {
  const { from, ms, jobs, signal, graceMs = DEFAULT_GRACE_MS, onProgress } = search;
  const end = from + search.seeds;
  const stopper = new AbortController();
  const stopSignal = AbortSignal.any([signal, stopper.signal]);
  const until = Date.now() + ms;
  let timedOut = false;
  const timer = setTimeout(() => {
    timedOut = true;
    stopper.abort();
  }, ms + graceMs);
  const folder = await mkdtemp(join(tmpdir(), "troupe-seeds-"));
  let [next, seeds] = [from, 0];
  let failure: SeedSearchResult["failure"];
  let unfinished: SeedSearchResult["unfinished"];
  const totals = new Map<
    number,
    Omit<SearchTotal, "seen"> & { readonly orders: OrderingCounter }
  >();
  const warnings = new Set<string>();
  const isEnough = (): boolean =>
    end === Infinity && totals.size > 0 &&
    [...totals.values()].every(({ orders }) => orders.areRare(WORLDS_PER_NEW_ORDER));
  const runJob = async (): Promise<void> => {
    for (
      let size = FIRST_BATCH_SEEDS;
      next < end && !stopSignal.aborted && Date.now() < until && !isEnough();
    ) {
      const first = next;
      const after = Math.min(first + size, end);
      next = after;
      const began = performance.now();
      const seedEnv = {
        TROUPE_SEEDS: `${first}-${after - 1}`,
        TROUPE_SEEDS_DONE: join(folder, `${first}`),
        TROUPE_SEEDS_UNTIL: `${until}`,
      };
      const batch = await runBatch(search, seedEnv, stopSignal);
      if (batch === undefined) {
        if (timedOut && !signal.aborted) unfinished ??= [first, after - 1];
        return;
      }
      if (batch.code !== 0) {
        failure ??= batch;
        // Tests run seeds in order and stop at the first failure, so the earlier seeds have passed.
        seeds += (batch.seed ?? first) - first;
        return stopper.abort();
      }
      seeds += Math.min(batch.last + 1, after) - first;
      for (const { search, orders: hashes, coverage, requirements } of batch.searches) {
        if (coverage === undefined) continue;
        const { orders = new OrderingCounter(), coverage: earlier } = totals.get(search) ?? {};
        totals.set(search, { orders, coverage: mergeCoverage(earlier, coverage), requirements });
        for (const hash of hashes) orders.add(hash);
      }
      for (const [, warning] of batch.output.matchAll(WARNING)) warnings.add(warning!);
      onProgress?.(seeds);
      if (performance.now() - began < TARGET_BATCH_MS) size *= 3;
    }
  };
  try {
    await Promise.all(Array.from({ length: jobs }, runJob));
  } finally {
    stopper.abort();
    clearTimeout(timer);
    await rm(folder, { recursive: true, force: true });
  }
  const searches = [...totals].sort(([a], [b]) => a - b)
    .map(([, { orders, ...total }]) => ({ ...total, seen: orders.seen }));
  return { seeds, searches, warnings: [...warnings], failure, unfinished };
}

/** The result of one test process for its batch of seeds. */
interface BatchResult {
  readonly code: number | null;
  /** The smallest seed that failed, if any. */
  readonly seed: number | undefined;
  /**
   * The last seed with which all tests passed. `Infinity` if no `everySeed` call reported success,
   * for example because the tests catch their own failures.
   */
  readonly last: number;
  readonly searches: readonly PassedSearch[];
  readonly output: string;
}

/** The JSON line that a test process writes to its result file when an `everySeed` call passes. */
interface PassedSearch extends SearchReport {
  /** The index of the `everySeed` call among the calls in its test process. */
  readonly search: number;
  /** The last seed that ran. */
  readonly last: number;
}

/** The JSON line for an `everySeed` call that fails. `failed` is the failing seed. */
interface FailedSearch {
  readonly failed: number;
}

/**
 * Returns undefined if `stopSignal` aborts first.
 *
 * @throws NoSeedsError if the command passes without running any seeds
 */
async function runBatch(
  { command: [program, ...args], cwd }: SeedSearch,
  seeds: { readonly TROUPE_SEEDS: string; readonly TROUPE_SEEDS_DONE: string },
  stopSignal: AbortSignal,
): Promise<BatchResult | undefined> {
  // Remove NODE_TEST_CONTEXT, or the child would report to an enclosing node:test run.
  const { NODE_TEST_CONTEXT: _context, ...env } = process.env;
  const child = spawn(program, args, {
    cwd,
    env: { ...env, ...seeds },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => output += text);
  }
  const kill = (): void => {
    child.kill();
    // Close the pipes, because the child's own subprocesses may keep them open.
    child.stdout.destroy();
    child.stderr.destroy();
  };
  if (stopSignal.aborted) kill();
  else stopSignal.addEventListener("abort", kill, { once: true });
  const code = await new Promise<number | null>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", resolve);
  }).finally(() => stopSignal.removeEventListener("abort", kill));
  if (stopSignal.aborted) return undefined;
  const text = await readFile(seeds.TROUPE_SEEDS_DONE, "utf8").catch(() => "");
  if (text === "" && code === 0) throw new NoSeedsError();
  const lines = text.split("\n").filter((line) => line !== "")
    .map((line) => JSON.parse(line) as PassedSearch | FailedSearch);
  const failed = lines.flatMap((line) => "failed" in line ? line.failed : []);
  const searches = lines.flatMap((line) => "failed" in line ? [] : line);
  return {
    code,
    seed: failed.length === 0 ? undefined : Math.min(...failed),
    last: Math.min(...searches.map(({ last }) => last)),
    searches,
    output,
  };
}
