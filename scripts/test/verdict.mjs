// Counts the results of a test process that has exited, and finds the failures that no test reported.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../files.mjs";
import { runtime } from "./runtime.mjs";
import { splitByFile } from "./sections.mjs";

/** Matches Node's report of an error after the end of a test. */
const UNCOUNTED_FAILURE = /^ℹ (Error|Warning): .* asynchronous activity/m;

/** Newer runtimes silently omit the other tests of a process that has such a test. */
const FOCUSED_TEST = /^\s*(test|it|describe)\.only\(/m;

/**
 * @typedef {object} Ending
 * @property {number | string} exit The exit code or signal.
 * @property {number | undefined} exceededMs The time limit, if a file has exceeded it.
 * @property {boolean} hasFailedTest Whether a test's failure has been reported.
 * @property {boolean} isFiltered Whether tests were selected by title, so that a file may have none.
 */

/**
 * Returns the counts without the headings and the omitted tests.
 *
 * @param {readonly string[]} files
 * @param {import("./transcript.mjs").Transcript} transcript
 * @returns {import("./counts.mjs").Counts}
 */
export function countResults(files, { report, omitted }) {
  const { counts, text } = runtime.withoutSummary(report);
  const headings = splitByFile(text, files).sections.length;
  return {
    ...counts,
    pass: counts.pass - headings,
    // A process that stops early has not reported all the tests that it omitted.
    skipped: Math.max(0, counts.skipped - omitted),
  };
}

/**
 * Returns a failure of the process or of a whole file. Exit code 0 proves nothing, because a test
 * can reset it.
 *
 * @param {readonly string[]} files
 * @param {import("./transcript.mjs").Transcript} transcript
 * @param {Ending} ending
 * @returns {import("./file.mjs").Failure | undefined}
 */
export function findProcessFailure(files, { output, report, position }, ending) {
  const { counts, isComplete, text } = runtime.withoutSummary(report);
  const status = typeof ending.exit === "number" ? `exit code ${ending.exit}` : ending.exit;
  const printed = splitByFile(runtime.withoutSummary(output).text, files);
  // If a process hangs or crashes, the last results show where.
  const lastResults = printed.sections.at(-1)?.text ?? printed.text;
  const current = { paths: [files[position.index]], details: lastResults };

  if (ending.exceededMs !== undefined) {
    return { ...current, title: describeTimeout(files, ending.exceededMs) };
  }
  if (!isComplete) return { ...current, title: `ended without reporting its results (${status})` };
  if (runtime.sharesProcesses && position.kind === "loading") {
    return { ...current, title: `did not finish loading (${status})` };
  }
  const hasFailed = counts.fail + counts.cancelled > 0 || ending.exit !== 0;
  if ((hasFailed && !ending.hasFailedTest) || UNCOUNTED_FAILURE.test(output)) {
    // A process that ran to its end may have failed because of any file.
    return { paths: files, title: `failed outside of its tests (${status})`, details: lastResults };
  }

  const focused = files.find((path) => FOCUSED_TEST.test(readFileSync(join(root, path), "utf8")));
  if (focused !== undefined) {
    return { paths: [focused], title: "uses .only(), which can hide other tests", details: "" };
  }
  if (ending.isFiltered) return undefined;
  const empty = counts.tests + counts.suites === 0
    ? files[0]
    : splitByFile(text, files).sections.find((section) => !section.hasTests)?.path;
  return empty === undefined ? undefined : { paths: [empty], title: "has no tests", details: "" };
}

/** @param {readonly string[]} files @param {number} timeoutMs */
function describeTimeout(files, timeoutMs) {
  const opener = files.length > 1 ? "it or an earlier file of its process" : "it";
  return `reported no result for ${
    timeoutMs / 1_000
  } s: a test hangs, something that ${opener} opened was never closed, or the machine is too busy (TEST_FILE_TIMEOUT_MS gives it longer)`;
}
