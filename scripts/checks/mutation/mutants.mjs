// Lists the mutants of source files. Stryker generates most of them. Its runner is not used, because
// it cannot draw a sample and counts a test that a busy machine has delayed as a detection.
import { createHash } from "node:crypto";
import { join } from "node:path";
// deno-lint-ignore no-import-prefix -- Only this command needs the package, so npm does not install it.
import { Instrumenter } from "npm:@stryker-mutator/instrumenter@10.3.0";
import { createProgram, findDeclaration, findOmissions } from "./omissions.mjs";

/**
 * @typedef {object} Mutant
 * @property {string} file
 * @property {number} line
 * @property {string} original the code that the mutant replaces
 * @property {string} replacement
 * @property {string} source the text of the file with the replacement
 * @property {string} hash the sort key, which does not change if other lines are edited
 * @property {import("./parts.mjs").Target} target
 */

/** @typedef {import("./omissions.mjs").Edit} Edit */

const QUIET_LOGGER = { debug() {}, info() {}, warn: console.warn, isDebugEnabled: () => false };

/**
 * Returns the mutants of a part in a pseudorandom order that is the same in every run.
 *
 * @param {string} tree the folder that contains `src/`
 * @param {readonly import("./parts.mjs").Target[]} targets
 * @returns {Promise<Mutant[]>}
 */
export async function listMutants(tree, targets) {
  const files = targets.flatMap(({ sources }) => sources);
  const program = createProgram(files.map((file) => join(tree, file)));
  /** By source text, because both generators can make the same change. */
  const mutants = new Map();
  for (const target of targets) {
    for (const file of target.sources) {
      const path = join(tree, file);
      const content = program.getSourceFile(path).text;
      const ranges = target.only?.map((name) => findDeclaration(program, path, name));
      for (const edit of [...await runStryker(file, content), ...findOmissions(program, path)]) {
        if (ranges?.every(({ start, end }) => edit.start < start || edit.end > end)) continue;
        const mutant = toMutant(file, content, edit);
        if (target.lines?.includes(mutant.line) === false) continue;
        mutants.set(mutant.source, { ...mutant, target });
      }
    }
  }
  return [...mutants.values()].sort((a, b) => a.hash.localeCompare(b.hash, "en"));
}

/** @param {string} file @param {string} content @returns {Promise<Edit[]>} */
async function runStryker(file, content) {
  const { mutants } = await new Instrumenter(QUIET_LOGGER).instrument(
    [{ name: file, content, mutate: true }],
    { plugins: null, excludedMutations: [], ignorers: [] },
  );
  const lines = content.split(/(?<=\n)/);
  const offsetOf = ({ line, column }) => lines.slice(0, line).join("").length + column;
  return mutants.map(({ location, mutatorName, replacement }) => ({
    start: offsetOf(location.start),
    end: offsetOf(location.end),
    // Another logical operator has another precedence, and cannot be mixed with `??`.
    replacement: mutatorName === "LogicalOperator" ? `(${replacement})` : replacement,
  }));
}

/** @param {string} file @param {string} content @param {Edit} edit */
function toMutant(file, content, { start, end, replacement }) {
  const original = content.slice(start, end);
  const before = content.slice(0, start).split("\n");
  const line = content.split(/(?<=\n)/)[before.length - 1];
  const identity = [file, line, before.at(-1).length, original, replacement];
  return {
    file,
    line: before.length,
    original,
    replacement,
    source: content.slice(0, start) + replacement + content.slice(end),
    hash: createHash("sha256").update(identity.join("\n")).digest("hex"),
  };
}
