import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { root } from "./files.mjs";
import { mapStackTraces } from "./source_places.mjs";
import { none, withoutBunSummary, withoutDenoSummary, withoutNodeSummary } from "./test_counts.mjs";
import { failuresIn } from "./test_failures.mjs";

/**
 * The settings for running test files on this runtime. Deno runs the sources, and the others run the
 * build.
 */
export const runtime = "deno" in process.versions
  ? {
    name: `Deno ${process.versions.deno}`,
    /** @param {string} path */
    moduleOf: (path) => path,
    args: [
      "test",
      "-A",
      "--no-check",
      "--preload=test/support/settled.ts",
      // scripts/coverage.mjs writes one report for all processes.
      ...process.env.DENO_COVERAGE_DIR ? ["--coverage-raw-data-only"] : [],
    ],
    withoutSummary: withoutDenoSummary,
    /** @param {string} text */
    withSourcePlaces: (text) => text,
  }
  : "bun" in process.versions
  ? {
    name: `Bun ${process.versions.bun}`,
    /** @param {string} path */
    moduleOf: (path) => `./dist/${path.slice(0, -".ts".length)}.js`,
    // As on Node, only the deadline of the process limits a test.
    args: ["test", "--timeout=0"],
    withoutSummary: withoutBunSummary,
    /** @param {string} text */
    withSourcePlaces: (text) => text,
  }
  : {
    name: `Node ${process.versions.node}`,
    /** @param {string} path */
    moduleOf: (path) => `dist/${path.slice(0, -".ts".length)}.js`,
    args: ["--test-reporter=spec", "scripts/test_together.mjs"],
    withoutSummary: withoutNodeSummary,
    withSourcePlaces: mapStackTraces,
  };

/** Matches Node's report of a failed suite, hook or import, or of an error after the end of a test. */
const UNCOUNTED_FAILURE =
  /^✖ failing tests:$|^✖ did not finish loading: |^ℹ (Error|Warning): .* asynchronous activity/m;

/** Newer runtimes silently omit the other tests of a process that has such a test. */
const FOCUSED_TEST = /^\s*(test|it|describe)\.only\(/m;

/** Matches the definition of a test or suite outside a comment. */
const TEST_DEFINITION = /^(?!\s*[/*]).*(?<![.\w])(test|it|describe|knownIssue)(\.\w+)?\(/m;

/** @type {Set<() => void>} */
const running = new Set();

// Each test process has its own process group, so Ctrl+C or a canceled CI step does not reach it.
// Kill the test processes explicitly.
for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) {
  process.once(signal, () => {
    for (const kill of running) kill();
    process.exit(130);
  });
}

/**
 * @typedef {object} Result
 * @property {boolean} ok
 * @property {number} ms
 * @property {string} output
 * @property {readonly string[]} failures A short description of each failure.
 * @property {import("./test_counts.mjs").Counts} counts
 */

/**
 * Runs test files in a new process. After `timeoutMs`, kills the process and all its descendants.
 *
 * @param {readonly string[]} files paths relative to the repository root
 * @param {number} timeoutMs
 * @returns {Promise<Result>}
 */
export async function runTestFiles(files, timeoutMs) {
  const startedAt = performance.now();
  const grouped = process.platform !== "win32";
  const args = [...runtime.args, ...files.map(runtime.moduleOf)];
  const child = spawn(process.execPath, args, {
    cwd: root,
    stdio: ["ignore", "pipe", "pipe"],
    detached: grouped,
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text) => output += text);
  }

  let late = false;
  const kill = () => {
    try {
      if (grouped && child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
      else child.kill("SIGKILL");
    } catch {
      // The process group has already exited.
    }
    // A process that left the group can keep the pipes open, which would block the `close` event.
    child.stdout.destroy();
    child.stderr.destroy();
  };
  const deadline = setTimeout(() => {
    late = true;
    kill();
  }, timeoutMs);
  running.add(kill);
  const { code, signal } = await new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code, signal) => resolve({ code, signal }));
  });
  running.delete(kill);
  clearTimeout(deadline);

  const { text, counts } = runtime.withoutSummary(output);
  const failure = late
    ? `did not end within ${timeoutMs} ms: a test hangs, something it opened was never closed, or the machine is too busy (TEST_FILE_TIMEOUT_MS gives it longer)`
    : findMissingTests(files, text) ?? findUncountedFailure(text, counts, signal ?? code);
  const total = withFailure(counts, failure === undefined ? 0 : 1);
  const ok = total.fail + total.cancelled === 0;
  const shown = ok ? text : runtime.withSourcePlaces(text);
  const failures = failure === undefined ? [] : [`✖ ${files.join(", ")} ${failure}`];
  return {
    ok,
    ms: performance.now() - startedAt,
    output: [shown, ...failures.map((line) => `${line}\n`)].join(""),
    failures: ok ? [] : [...failuresIn(shown), ...failures],
    counts: total,
  };
}

/**
 * Describes a file that hides tests or has none. Only Deno counts the tests of each file in a shared
 * process, so such a file must call `test`, `it` or `describe` itself.
 *
 * @param {readonly string[]} files
 * @param {string} report
 */
function findMissingTests(files, report) {
  for (const path of files) {
    const source = readFileSync(join(root, path), "utf8");
    if (FOCUSED_TEST.test(source)) return "uses .only(), which can hide other tests";
    const isEmpty = !TEST_DEFINITION.test(source) ||
      report.includes(`running 0 tests from ./${path}`);
    if (isEmpty && files.length > 1) return `has no test(), it() or describe() in ${path}`;
  }
  return undefined;
}

/**
 * Describes the failure of a test process whose counts show none. Exit code 0 proves nothing,
 * because a test can reset it.
 *
 * @param {string} report
 * @param {import("./test_counts.mjs").Counts | undefined} counts
 * @param {number | string} exit the exit code or signal
 */
function findUncountedFailure(report, counts, exit) {
  const status = typeof exit === "number" ? `exit code ${exit}` : exit;
  if (counts === undefined) return `ended without reporting its results (${status})`;
  if (counts.fail + counts.cancelled > 0) return undefined;
  if (exit !== 0 || UNCOUNTED_FAILURE.test(report)) {
    return `failed outside of its tests (${status})`;
  }
  return counts.tests + counts.suites === 0 ? "has no tests" : undefined;
}

/**
 * Adds failures that occurred outside any test, such as a timeout, to `counts`.
 *
 * @param {import("./test_counts.mjs").Counts | undefined} counts
 * @param {number} failures
 * @returns {import("./test_counts.mjs").Counts}
 */
function withFailure(counts, failures) {
  const { tests, fail, ...rest } = { ...none, ...counts };
  return { tests: tests + failures, fail: fail + failures, ...rest };
}
