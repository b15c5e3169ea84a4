// Attributes the results of a shared test process to its files. A heading is the result of a test
// that together.mjs adds before the tests of each file. On Node, a result can continue a line that a
// test left unfinished.

/** Matches the title of a heading. Its group is the position of the file in its process. */
export const HEADING_TITLE = /^\[troupe file\] (\d+)$/;

/** The title of the failing test that together.mjs adds for a file that does not load. */
export const LOAD_TITLE = "the file loads";

/** Matches only a heading that passed. After a test that never settles, the others are canceled. */
const HEADING = /(?:✔ |^)\[troupe file\] (\d+) (?:\.\.\. ok)? ?\(.*\n/m;

/** Matches the result of a test or suite in the report of Node or Deno. */
const RESULT = /[✔✖﹣▶] .* \([\d.]+ms\)| \.\.\. (ok|FAILED|ignored|cancelled)( \(.*\))?$/m;

/** Deno encloses what a test prints, such as a notice, and repeats the test's name afterwards. */
const EMPTY_DENO_OUTPUT =
  /^(?:\[troupe file\] \d+ \.\.\.\n)?-+ (?:\w+-test )?output -+\n-+ (?:\w+-test )?output end -+\n/gm;

/** @param {number} index the position of the file in its process */
export function formatHeading(index) {
  return `[troupe file] ${index}`;
}

/**
 * Splits `output` at its headings. In the returned `text`, each heading is the path of its file.
 *
 * @param {string} output without notices and color codes
 * @param {readonly string[]} files
 */
export function splitByFile(output, files) {
  const [preamble, ...parts] = output.replace(EMPTY_DENO_OUTPUT, "").split(HEADING);
  const sections = [];
  for (let at = 0; at < parts.length; at += 2) {
    const [path, text] = [files[Number(parts[at])], parts[at + 1]];
    sections.push({ path, text, hasTests: RESULT.test(text) });
  }
  const text = preamble + sections.map(({ path, text }) => `# ${path}\n${text}`).join("");
  return { sections, text };
}
