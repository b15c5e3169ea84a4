// Defines the test tiers. The name of a test file states its tier.
import { filesUnder } from "../files.mjs";

/**
 * The tiers, in the order in which the runner starts their files: the longest files come first, so
 * that no core is idle at the end. `NAME.test.ts` is in the tier `unit`, and `NAME.TIER.test.ts` is
 * in the tier `TIER`.
 */
export const TIERS = {
  nightly: "statistical tests that can fail by chance",
  e2e: "documentation, examples, browser and terminal",
  slow: "long searches and simulations in virtual time",
  int: "threads, sockets, processes and real timers",
  smoke: "supervision, election, failover, search and download on real threads",
  unit: "no real time",
};

/** The tiers that `npm test` runs. */
export const DEFAULT_TIERS = ["smoke", "unit"];

/** The tiers that `npm run test:all` runs. */
export const ALL_TIERS = Object.keys(TIERS).filter((tier) => tier !== "nightly");

/**
 * Parts of the paths of the tests whose result depends on the runtime. `.ci/run all` runs these
 * tests on Deno and on the newest Node as well.
 */
export const RUNTIME_TESTS = [
  // Threads
  "/actors/agreement/",
  "/async_context.int.",
  "/busy_threads.int.",
  "/late_import.int.",
  "/signals.int.",
  "/odd_values.int.",
  "/streams.int.",
  "/threads/calls.int.",
  "/threads/threads.int.",
  "/runtime/threads/",
  "/liveness/deaths.int.",
  "/pool/pool.int.",
  "/commands/random_faults.int.",
  // Disks
  "/store.int.",
  "/state/kills.int.",
  "/storage/sqlite",
  "/scan.int.",
  "/folder_watch.int.",
  // Sockets
  "/control.int.",
  "/live_page.int.",
  "/libp2p_transport.int.",
  "/two_machines.int.",
  // Processes
  "/liveness/exit.int.",
  "/process_io.int.",
  "/compile_cache.int.",
  "/permissions.int.",
  "/program_in_arguments.int.",
  "/test_runner.int.",
  // Projects that import troupe
  "/docs/programs.",
  "/docs/deno_project.",
  "/sweep/deno_scopes.",
  "/testing/modules/",
  "/sweep/aliases.int.",
  // Determinism
  "/determinism.",
  "/chaos.slow.",
  "/virtual.int.",
  "/platform_parity.int.",
  // Stack traces
  "/stacks.int.",
];

/**
 * Parts of the paths of the tests that run without competing test processes, because a late timer
 * changes their result. Each of them leaves cores idle, so prefer a test that waits for events.
 */
const TIMING_TESTS = [
  // Measured durations
  ".nightly.",
  "/liveness/threads.int.",
  "/queue_under_load.int.",
  "/calibration.int.",
  // Deadlines that another thread must meet
  "/busy_threads.int.",
  // A live scenario that needs the tracker to keep its role until the crash
  "/lab/programs/scenario.int.",
  // Short leases that real processes must renew in time
  "/postgres/trial.int.",
  "/singleton/databases/faults.int.",
];

/** Whether a test file must run without competing test processes. @param {string} path */
export function runsAlone(path) {
  return TIMING_TESTS.some((part) => path.includes(part));
}

/**
 * Returns the tier of a test file. Throws if the name states an unknown tier, because such a file
 * would never run.
 *
 * @param {string} path
 */
export function tierOf(path) {
  const [, tier = "unit"] = /\.([^./]+)\.test\.ts$/.exec(path) ?? [];
  if (Object.hasOwn(TIERS, tier)) return tier;
  throw new Error(`${path} has the unknown tier "${tier}". Use ${Object.keys(TIERS).join(", ")}.`);
}

/** Returns the paths of all test files, relative to the root and sorted by tier. */
export function testFiles() {
  const paths = filesUnder("test").filter((path) => path.endsWith(".test.ts"));
  return Object.keys(TIERS).flatMap((tier) => paths.filter((path) => tierOf(path) === tier));
}
