// Lists the mutants of source files. Stryker generates them. Its runner is not used, because it
// cannot draw a sample and counts a test that a busy machine has delayed as a detection.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
// deno-lint-ignore no-import-prefix -- Only this command needs the package, so npm does not install it.
import { Instrumenter } from "npm:@stryker-mutator/instrumenter@10.1.1";

/**
 * @typedef {object} Mutant
 * @property {string} file
 * @property {number} line
 * @property {string} original the code that the mutant replaces
 * @property {string} replacement
 * @property {string} source the text of the file with the replacement
 * @property {string} hash the sort key, which does not change if other lines are edited
 */

const QUIET_LOGGER = { debug() {}, info() {}, warn: console.warn, isDebugEnabled: () => false };

/**
 * Returns the mutants of `files` in a pseudorandom order that is the same in every run.
 *
 * @param {string} tree the folder that contains `src/`
 * @param {readonly string[]} files
 * @returns {Promise<Mutant[]>}
 */
export async function listMutants(tree, files) {
  const mutants = [];
  for (const file of files) {
    const content = readFileSync(join(tree, file), "utf8");
    const result = await new Instrumenter(QUIET_LOGGER).instrument(
      [{ name: file, content, mutate: true }],
      { plugins: null, excludedMutations: [], ignorers: [] },
    );
    mutants.push(...result.mutants.map((mutation) => toMutant(file, content, mutation)));
  }
  return mutants.sort((a, b) => a.hash.localeCompare(b.hash, "en"));
}

/** @param {string} file @param {string} content @returns {Mutant} */
function toMutant(file, content, { location, mutatorName, replacement }) {
  const lines = content.split(/(?<=\n)/);
  const offsetOf = ({ line, column }) => lines.slice(0, line).join("").length + column;
  const [start, end] = [offsetOf(location.start), offsetOf(location.end)];
  const original = content.slice(start, end);
  // Another logical operator has another precedence, and cannot be mixed with `??`.
  const code = mutatorName === "LogicalOperator" ? `(${replacement})` : replacement;
  const identity = [file, lines[location.start.line], location.start.column, original, replacement];
  return {
    file,
    line: location.start.line + 1,
    original,
    replacement,
    source: content.slice(0, start) + code + content.slice(end),
    hash: createHash("sha256").update(identity.join("\n")).digest("hex"),
  };
}
