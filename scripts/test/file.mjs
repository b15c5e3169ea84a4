import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { stripVTControlCharacters } from "node:util";
import { root } from "../files.mjs";
import { mapStackTraces } from "../source_places.mjs";
import { none, withoutBunSummary, withoutDenoSummary, withoutNodeSummary } from "./counts.mjs";
import { failuresIn } from "./failures.mjs";
import { findLastNotice, splitByFile, withoutNotices } from "./sections.mjs";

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
      // Given several files, Deno would load and optimize the library again for each.
      "scripts/test/together.mjs",
      "--",
    ],
    sharesProcesses: true,
    reportStream: "stdout",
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
    sharesProcesses: false,
    reportStream: "stderr",
    withoutSummary: withoutBunSummary,
    /** @param {string} text */
    withSourcePlaces: (text) => text,
  }
  : {
    name: `Node ${process.versions.node}`,
    /** @param {string} path */
    moduleOf: (path) => `dist/${path.slice(0, -".ts".length)}.js`,
    args: ["--test-reporter=spec", "scripts/test/together.mjs"],
    sharesProcesses: true,
    reportStream: "stdout",
    withoutSummary: withoutNodeSummary,
    withSourcePlaces: mapStackTraces,
  };

/** Matches Node's report of a failed suite, hook or import, or of an error after the end of a test. */
const UNCOUNTED_FAILURE =
  /^✖ failing tests:$|^✖ did not finish loading: |^ℹ (Error|Warning): .* asynchronous activity/m;

/** Newer runtimes silently omit the other tests of a process that has such a test. */
const FOCUSED_TEST = /^\s*(test|it|describe)\.only\(/m;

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
 * @property {string} failedOutput The output without the results of the files that passed.
 * @property {readonly string[]} failures A short description of each failure.
 * @property {readonly string[]} failedFiles
 * @property {import("./counts.mjs").Counts} counts
 */

/**
 * Runs test files in a new process. If one file takes longer than `timeoutMs`, kills the process
 * and all its descendants.
 *
 * @param {readonly string[]} files paths relative to the repository root
 * @param {number} timeoutMs
 * @param {(index: number) => void} [onFile] called when a shared process begins a file's tests
 * @returns {Promise<Result>}
 */
export async function runTestFiles(files, timeoutMs, onFile = () => {}) {
  const startedAt = performance.now();
  const { output, report, exit, late } = await runProcess(files, timeoutMs, onFile);
  const summary = runtime.withoutSummary(withoutNotices(report));
  const isComplete = summary.counts !== undefined;
  const { sections } = splitByFile(summary.text, files, isComplete);
  const counts = summary.counts && withoutHeadings(summary.counts, sections.length);

  const printed = runtime.withoutSummary(withoutNotices(output)).text;
  const { text, briefText } = splitByFile(printed, files, isComplete);

  // A process that ran to its end may have failed because of any file.
  const notice = findLastNotice(output);
  const stoppedEarly = late || counts === undefined || notice?.phase === "loading";
  const suspects = stoppedEarly && notice !== undefined ? [files[notice.index]] : files;
  const reason = late
    ? describeTimeout(files, timeoutMs)
    : findUncountedFailure(text, counts, exit);
  const failure = reason === undefined
    ? findMissingTests(files, sections)
    : { paths: suspects, reason };
  const total = withFailure(counts, failure === undefined ? 0 : 1);
  const ok = total.fail + total.cancelled === 0;
  const shown = ok ? text : runtime.withSourcePlaces(text);
  const failures = failure === undefined ? [] : [`✖ ${failure.paths.join(", ")} ${failure.reason}`];
  const failedFiles = new Set([
    ...sections.filter((section) => section.failed).map((section) => section.path),
    ...failure?.paths ?? [],
  ]);
  const ending = failures.map((line) => `${line}\n`).join("");
  return {
    ok,
    ms: performance.now() - startedAt,
    output: shown + ending,
    failedOutput: ok ? "" : runtime.withSourcePlaces(briefText) + ending,
    failures: ok ? [] : [...failuresIn(runtime.withSourcePlaces(summary.text)), ...failures],
    failedFiles: ok ? [] : failedFiles.size > 0 ? [...failedFiles] : suspects,
    counts: total,
  };
}

/**
 * `output` has the lines of stdout and stderr in the order of their arrival, which can differ from
 * the order of the writes. The results are therefore parsed from `report`, which has only the stream
 * on which the runtime reports them.
 *
 * @param {readonly string[]} files
 * @param {number} timeoutMs
 * @param {(index: number) => void} onFile
 * @returns {Promise<{ output: string, report: string, exit: number | string, late: boolean }>}
 */
async function runProcess(files, timeoutMs, onFile) {
  const grouped = process.platform !== "win32";
  const args = [...runtime.args, ...files.map(runtime.moduleOf)];
  const child = spawn(process.execPath, args, {
    cwd: root,
    stdio: ["ignore", "pipe", "pipe"],
    detached: grouped,
  });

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
  const startDeadline = () =>
    setTimeout(() => {
      late = true;
      kill();
    }, timeoutMs);
  let deadline = startDeadline();

  let output = "";
  let report = "";
  for (const stream of [child.stdout, child.stderr]) {
    readWholeLines(stream, (text) => {
      output += text;
      if (stream === child[runtime.reportStream]) report += text;
      const notice = findLastNotice(text);
      if (notice?.phase !== "running") return;
      clearTimeout(deadline);
      deadline = startDeadline();
      onFile(notice.index);
    });
  }

  running.add(kill);
  const exit = await new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code, signal) => resolve(signal ?? code));
  });
  running.delete(kill);
  clearTimeout(deadline);
  return {
    output: stripVTControlCharacters(output),
    report: stripVTControlCharacters(report),
    exit,
    late,
  };
}

/**
 * Calls `onLines` only with whole lines. A full pipe delivers parts of lines, between which the
 * output of another stream must not appear.
 *
 * @param {import("node:stream").Readable} stream
 * @param {(text: string) => void} onLines
 */
function readWholeLines(stream, onLines) {
  let rest = "";
  stream.setEncoding("utf8").on("data", (text) => {
    const end = text.lastIndexOf("\n") + 1;
    if (end > 0) onLines(rest + text.slice(0, end));
    rest = end > 0 ? text.slice(end) : rest + text;
  });
  stream.on("close", () => {
    if (rest !== "") onLines(`${rest}\n`);
  });
}

/** @param {readonly string[]} files @param {number} timeoutMs */
function describeTimeout(files, timeoutMs) {
  const opener = files.length > 1 ? "it or an earlier file of its process" : "it";
  return `did not end within ${timeoutMs} ms: a test hangs, something that ${opener} opened was never closed, or the machine is too busy (TEST_FILE_TIMEOUT_MS gives it longer)`;
}

/**
 * Returns a file that hides tests or has none.
 *
 * @param {readonly string[]} files
 * @param {readonly { path: string, hasTests: boolean }[]} sections
 */
function findMissingTests(files, sections) {
  const focused = files.find((path) => FOCUSED_TEST.test(readFileSync(join(root, path), "utf8")));
  if (focused !== undefined) {
    return { paths: [focused], reason: "uses .only(), which can hide other tests" };
  }
  const empty = sections.find((section) => !section.hasTests);
  return empty && { paths: [empty.path], reason: "has no tests" };
}

/**
 * Subtracts the tests that only mark the beginning of a file.
 *
 * @param {import("./counts.mjs").Counts} counts
 * @param {number} headings
 */
function withoutHeadings(counts, headings) {
  return { ...counts, tests: counts.tests - headings, pass: counts.pass - headings };
}

/**
 * Describes the failure of a test process whose counts show none. Exit code 0 proves nothing,
 * because a test can reset it.
 *
 * @param {string} output
 * @param {import("./counts.mjs").Counts | undefined} counts
 * @param {number | string} exit the exit code or signal
 */
function findUncountedFailure(output, counts, exit) {
  const status = typeof exit === "number" ? `exit code ${exit}` : exit;
  if (counts === undefined) return `ended without reporting its results (${status})`;
  if (counts.fail + counts.cancelled > 0) return undefined;
  if (exit !== 0 || UNCOUNTED_FAILURE.test(output)) {
    return `failed outside of its tests (${status})`;
  }
  return counts.tests + counts.suites === 0 ? "has no tests" : undefined;
}

/**
 * Adds failures that occurred outside any test, such as a timeout, to `counts`.
 *
 * @param {import("./counts.mjs").Counts | undefined} counts
 * @param {number} failures
 * @returns {import("./counts.mjs").Counts}
 */
function withFailure(counts, failures) {
  const { tests, fail, ...rest } = { ...none, ...counts };
  return { tests: tests + failures, fail: fail + failures, ...rest };
}
