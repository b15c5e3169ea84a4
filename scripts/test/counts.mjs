import { stripVTControlCharacters } from "node:util";

/**
 * @typedef {Record<"tests" | "suites" | "pass" | "fail" | "cancelled" | "skipped" | "todo",
 * number>} Counts
 */

/** @type {Readonly<Counts>} */
export const none = { tests: 0, suites: 0, pass: 0, fail: 0, cancelled: 0, skipped: 0, todo: 0 };

/**
 * Removes the final summary from the output of a Node test process and parses its counts, so that
 * the runner can print one total. `counts` is undefined if the process exited before its summary.
 *
 * @param {string} output
 * @returns {{ text: string, counts: Counts | undefined }}
 */
export function withoutNodeSummary(output) {
  /** @type {Counts | undefined} */
  let counts;
  const plain = stripVTControlCharacters(output);
  // The summary can continue a line that a test left unfinished.
  const text = plain.replace(/ℹ tests \d+\n(?:ℹ \w+ [\d.]+\n)+/g, (summary) => {
    const lines = summary.matchAll(/^ℹ (\w+) (\d+)$/gm);
    counts = /** @type {Counts} */ (Object.fromEntries(
      [...lines].map(([, key, count]) => [key, Number(count)]),
    ));
    return "";
  });
  return { text, counts };
}

/**
 * Like {@linkcode withoutNodeSummary}, but for `deno test`. It counts the result lines itself,
 * because Deno counts a suite as a test and the suite's tests as steps.
 *
 * @param {string} output
 * @returns {{ text: string, counts: Counts | undefined }}
 */
export function withoutDenoSummary(output) {
  const counts = { ...none };
  let ended = false;
  let indentBefore = 0;
  const lines = stripVTControlCharacters(output).split("\n").filter((line) => {
    if (/^(ok|FAILED) \| \d+ passed/.test(line)) {
      ended = true;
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
  return { text: `${lines.join("\n").trim()}\n`, counts: ended ? counts : undefined };
}

/**
 * Like {@linkcode withoutNodeSummary}, but for `bun test`.
 *
 * @param {string} output
 * @returns {{ text: string, counts: Counts | undefined }}
 */
export function withoutBunSummary(output) {
  const summary = /(?:^ *\d+ \w.*\n)+Ran (\d+) tests? across .*\n/gm;
  const plain = stripVTControlCharacters(output);
  const [lines, tests] = [...plain.matchAll(summary)].at(-1) ?? [];
  if (lines === undefined) return { text: plain, counts: undefined };
  /** @param {string} outcome */
  const total = (outcome) => Number(new RegExp(`^ *(\\d+) ${outcome}$`, "m").exec(lines)?.[1] ?? 0);
  const outcomes = { pass: total("pass"), fail: total("fail"), skipped: total("skip") };
  return {
    text: plain.replace(summary, ""),
    counts: { ...none, tests: Number(tests), ...outcomes },
  };
}

/** @param {Counts} counts @param {string | undefined} outcome */
function count(counts, outcome) {
  counts.tests++;
  if (outcome === "ok") counts.pass++;
  else if (outcome === "ignored") counts.skipped++;
  else counts.fail++;
}
