// Attributes the output of a shared test process to its files. together.mjs adds two kinds of
// line for that purpose. A notice states at once which file the process has turned to. A heading is
// the result of an added test, which precedes the results of a file in the report. On Node, a
// result can continue a line that a test left unfinished.

/** @typedef {"loading" | "running"} Phase */

const NOTICE = /\[troupe test\] (loading|running) (\d+)(?=\n)/g;
const NOTICE_LINE = new RegExp(`^${NOTICE.source}\n`, "gm");

/** Deno encloses what a test prints, and repeats the test's name afterwards. */
const EMPTY_DENO_OUTPUT =
  /^(?:\[troupe file\] \d+ \.\.\.\n)?-+ (?:pre-test )?output -+\n-+ (?:pre-test )?output end -+\n/gm;

/** Matches only a heading that passed. After a test that never settles, the others are canceled. */
const HEADING = /(?:✔ |^)\[troupe file\] (\d+) (?:\.\.\. ok)? ?\(.*\n/m;

/** Matches the result of a test or suite in the report of Node or Deno. */
const RESULT =
  /^ *[✔✖﹣⚠] |[✔✖﹣⚠] [^✔✖﹣⚠\n]* \([\d.]+ms\)| \.\.\. (ok|FAILED|ignored|cancelled)( \(.*\))?$/m;
const FAILED_RESULT = /^ *✖ |✖ [^✖\n]* \([\d.]+ms\)| \.\.\. (FAILED|cancelled)( \(.*\))?$/m;

/** Matches the line of a test or suite that began, passed or was skipped. */
const UNFAILED_LINE = /^(?: *[▶✔﹣] .*|.* \.\.\.(?: (?:ok|ignored)(?: \(.*\))?)?)\n/gm;

/** Matches the beginning of the list of failures that ends a report. */
const FAILURE_LIST = /^(?=✖ failing tests:$| ERRORS ?$| FAILURES ?$)/m;

/** @param {Phase} phase @param {number} index the position of the file in its process */
export function formatNotice(phase, index) {
  return `[troupe test] ${phase} ${index}\n`;
}

/** @param {number} index the position of the file in its process */
export function formatHeading(index) {
  return `[troupe file] ${index}`;
}

/**
 * Returns the last notice in `output`.
 *
 * @param {string} output
 * @returns {{ phase: Phase, index: number } | undefined}
 */
export function findLastNotice(output) {
  const [, phase, index] = [...output.matchAll(NOTICE)].at(-1) ?? [];
  return phase === undefined ? undefined : { phase, index: Number(index) };
}

/** Removes the notices from `output`. @param {string} output without color codes */
export function withoutNotices(output) {
  // A notice that follows an unfinished line leaves its line break.
  return output.replace(NOTICE_LINE, "").replace(NOTICE, "").replace(EMPTY_DENO_OUTPUT, "");
}

/**
 * Splits `output` at its headings. In the returned `text`, each heading is the path of its file.
 * `briefText` omits the results of the files that passed. It keeps all printed lines, because a line
 * from a failed test can arrive before the heading of its file.
 *
 * @param {string} output
 * @param {readonly string[]} files
 * @param {boolean} isComplete whether the process ran all of its tests
 */
export function splitByFile(output, files, isComplete) {
  const [results, ...failureList] = output.split(FAILURE_LIST);
  const [preamble, ...parts] = results.split(HEADING);
  const sections = [];
  for (let at = 0; at < parts.length; at += 2) {
    const [path, text] = [files[Number(parts[at])], parts[at + 1]];
    sections.push({ path, text, hasTests: RESULT.test(text), failed: FAILED_RESULT.test(text) });
  }
  // If a process hangs or crashes, the last results show where.
  const unfinished = isComplete ? undefined : sections.at(-1)?.path;
  const briefSections = sections
    .map(({ path, text, failed }) => ({
      path,
      text: failed || path === unfinished ? text : text.replace(UNFAILED_LINE, ""),
    }))
    .filter(({ text }) => text.trim() !== "");
  /** @param {readonly { path: string, text: string }[]} shown */
  const format = (shown) =>
    [preamble, ...shown.map(({ path, text }) => `# ${path}\n${text}`), ...failureList].join("");
  return { sections, text: format(sections), briefText: format(briefSections) };
}
