// Reads the counts of tests from the report of each runtime. The reports have no color codes.

/**
 * @typedef {Record<"tests" | "suites" | "pass" | "fail" | "cancelled" | "skipped" | "todo",
 * number>} Counts
 */

/**
 * @typedef {object} Summary
 * @property {string} text The output without the runtime's final summary.
 * @property {boolean} isComplete Whether the process has printed that summary.
 * @property {Counts} counts Without a summary, only `pass` is reliable.
 */

/** @type {Readonly<Counts>} */
export const none = { tests: 0, suites: 0, pass: 0, fail: 0, cancelled: 0, skipped: 0, todo: 0 };

/**
 * Removes the final summary from the output of a Node test process and parses its counts, so that
 * the runner can print one total.
 *
 * @param {string} output
 * @returns {Summary}
 */
export function withoutNodeSummary(output) {
  /** @type {Counts | undefined} */
  let counts;
  // The summary can continue a line that a test left unfinished.
  const text = output.replace(/ℹ tests \d+\n(?:ℹ \w+ [\d.]+\n)+/g, (summary) => {
    const lines = summary.matchAll(/^ℹ (\w+) (\d+)$/gm);
    counts = /** @type {Counts} */ (Object.fromEntries(
      [...lines].map(([, key, count]) => [key, Number(count)]),
    ));
    return "";
  });
  if (counts === undefined) return countPassed(output, /✔ .* \(\d+ms\)$/gm);
  return { text, counts, isComplete: true };
}

/**
 * Like {@linkcode withoutNodeSummary}, but for `deno test`. It counts the result lines itself,
 * because Deno counts a suite as a test and the suite's tests as steps.
 *
 * @param {string} output
 * @returns {Summary}
 */
export function withoutDenoSummary(output) {
  const counts = { ...none };
  let isComplete = false;
  let indentBefore = 0;
  // This notice separates the title of a slow test from its result.
  const notice = /(?<= \.\.\.)(?:'.*' has been running for over \(\w+\)\n)+/g;
  const lines = output.replace(notice, "").split("\n").filter((line) => {
    if (/^(ok|FAILED) \| \d+ passed/.test(line)) {
      isComplete = true;
      return false;
    }
    const result = /^( *)\S.* \.\.\. (ok|FAILED|ignored|cancelled)( \(.*\))?$/.exec(line);
    if (result !== null) {
      const [, { length: indent } = "", outcome] = result;
      // A suite's result line follows the more deeply indented results of its tests.
      if (indentBefore > indent) counts.suites++;
      else count(counts, outcome);
      indentBefore = indent;
    } else if (/^Uncaught error from .* FAILED$/.test(line)) {
      count(counts, "FAILED");
    }
    return true;
  });
  return { text: `${lines.join("\n").trim()}\n`, counts, isComplete };
}

/**
 * Like {@linkcode withoutNodeSummary}, but for `bun test`.
 *
 * @param {string} output
 * @returns {Summary}
 */
export function withoutBunSummary(output) {
  const summary = /(?:^ *\d+ \w.*\n)+Ran (\d+) tests? across .*\n/gm;
  const [lines, tests] = [...output.matchAll(summary)].at(-1) ?? [];
  if (/^error: regex .* matched 0 tests/m.test(output)) {
    return { text: "", counts: none, isComplete: true };
  }
  if (lines === undefined) return countPassed(output, /^(\(pass\)|✓) /gm);
  /** @param {string} outcome */
  const total = (outcome) => Number(new RegExp(`^ *(\\d+) ${outcome}$`, "m").exec(lines)?.[1] ?? 0);
  const outcomes = { pass: total("pass"), fail: total("fail"), skipped: total("skip") };
  return {
    text: output.replace(summary, ""),
    counts: { ...none, tests: Number(tests), ...outcomes },
    isComplete: true,
  };
}

/** @param {string} text a report without a summary @param {RegExp} passed @returns {Summary} */
function countPassed(text, passed) {
  return { text, counts: { ...none, pass: text.match(passed)?.length ?? 0 }, isComplete: false };
}

/** @param {Counts} counts @param {string | undefined} outcome */
function count(counts, outcome) {
  counts.tests++;
  if (outcome === "ok") counts.pass++;
  else if (outcome === "ignored") counts.skipped++;
  else counts.fail++;
}
