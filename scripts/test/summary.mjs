// Formats the end of a test run. `.ci/steps.sh` reads the costliest files, the known issues and the
// closing line.
import process from "node:process";
import { nameGroup } from "./groups.mjs";
import { formatDuration, indent, paint } from "./screen.mjs";
import { ALL_TIERS, tierOf, TIERS } from "./tiers.mjs";

/** @typedef {import("./file.mjs").Result} Result */

/** The CPU time that a `unit` file may use in the quick suite. A costlier file does not fail. */
const UNIT_BUDGET_MS = 2_000;

const MAX_COSTLIEST_FILES = 10;

/** @param {readonly Result[]} results */
export function sumCounts(results) {
  const totals = { passed: 0, failed: 0, skipped: 0, knownIssues: 0, omitted: 0 };
  for (const { files, counts, omitted } of results) {
    const failedAsExpected = files[0].path.startsWith("test/known_issues/");
    totals[failedAsExpected ? "knownIssues" : "passed"] += counts.pass;
    totals.failed += counts.fail + counts.cancelled;
    totals.skipped += counts.skipped + counts.todo;
    totals.omitted += omitted;
  }
  return totals;
}

/**
 * @param {readonly Result[]} results
 * @param {{ unselected: readonly string[], omitsCostly: boolean, pattern?: string }} settings
 * @param {number} ms the duration of the run
 */
export function formatSummary(results, { unselected, omitsCostly, pattern }, ms) {
  const { skipped, knownIssues, omitted } = sumCounts(results);
  const files = results.flatMap((result) => result.files);
  const costliest = listTimes(files, "ms").slice(0, MAX_COSTLIEST_FILES);
  const overBudget = files.filter(({ path, cpuMs = 0 }) =>
    omitsCostly && tierOf(path) === "unit" && cpuMs > UNIT_BUDGET_MS
  );
  const budgetTitle = `${pluralize(overBudget.length, "file")} above the budget of ` +
    `${UNIT_BUDGET_MS / 1_000} s of CPU time (see docs/internals/testing.md):`;
  const figures = [
    // Some runtimes count a test as skipped if its title does not match.
    ...skipped > 0 && pattern === undefined ? [`ℹ skipped ${skipped}`] : [],
    ...knownIssues > 0 ? [`ℹ known_issues ${knownIssues}`] : [],
    `ℹ duration ${formatDuration(ms)}`,
  ];
  return [
    formatList("Costliest files (elapsed time):", costliest),
    formatList(paint("yellow", budgetTitle), listTimes(overBudget, "cpuMs")),
    formatList("Not run:", listOmissions(omitted, unselected, pattern)),
    figures.join("\n"),
  ].join("");
}

/** @param {import("./file.mjs").Failure} failure */
export function formatHeadline({ paths, title }) {
  return `${nameGroup(paths)}: ${paint("red", `✖ ${title}`)}`;
}

/** @param {{ passed: number, failed: number }} totals */
export function formatClosingLine({ passed, failed }) {
  return paint(failed === 0 ? "green" : "red", `${passed} passed, ${failed} failed`);
}

/** @param {Result["files"]} files @param {"ms" | "cpuMs"} measure */
function listTimes(files, measure) {
  return files.filter((file) => file[measure] !== undefined)
    .sort((a, b) => b[measure] - a[measure])
    .map((file) => `${(file[measure] / 1_000).toFixed(1).padStart(5)} s  ${file.path}`);
}

/**
 * Lists the tests that did not run, with the commands that run them.
 *
 * @param {number} costlyTests
 * @param {readonly string[]} paths
 * @param {string | undefined} pattern
 */
function listOmissions(costlyTests, paths, pattern) {
  const run = "deno" in process.versions ? "deno task" : "npm run";
  const lines = [];
  if (pattern !== undefined) lines.push(`the tests whose title does not match /${pattern}/`);
  if (costlyTests > 0) lines.push(`${pluralize(costlyTests, "costly test")}: ${run} test:all`);
  for (const [tier, description] of Object.entries(TIERS).reverse()) {
    const count = paths.filter((path) => tierOf(path) === tier).length;
    if (count === 0) continue;
    const command = `${run} ${ALL_TIERS.includes(tier) ? "test:all" : "nightly"}`;
    lines.push(`${pluralize(count, "file")} of the tier ${tier} (${description}): ${command}`);
  }
  return lines;
}

/** @param {string} title @param {readonly string[]} lines */
function formatList(title, lines) {
  return lines.length === 0 ? "" : `${title}\n${indent(lines.join("\n"))}\n\n`;
}

/** @param {number} count @param {string} noun */
function pluralize(count, noun) {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
