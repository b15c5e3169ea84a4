import { posix } from "node:path";
import { init, parse } from "es-module-lexer";

/**
 * @typedef {object} ImportGraph
 * @property {ReadonlyMap<string, readonly string[]>} exports the values that each module exports
 * @property {(path: string) => readonly string[]} importsOf the static imports of a module
 * @property {(paths: readonly string[]) => ReadonlySet<string>} needsOf the modules, and all that
 * they import statically
 */

/**
 * Analyzes the imports and exports of `modules`.
 *
 * @param {import("./bundle.mjs").Modules} modules
 * @returns {Promise<ImportGraph>}
 */
export async function readImportGraph(modules) {
  await init();
  const statements = new Map(
    [...modules].map(([path, text]) => [path, readStatements(path, text)]),
  );
  /** @param {string} path */
  const statementsOf = (path) => {
    const found = statements.get(path);
    if (found === undefined) throw new Error(`The build needs the missing module ${path}`);
    return found;
  };
  /** @param {string} path @returns {string[]} */
  const exportsOf = (path) => {
    const { names, reexported } = statementsOf(path);
    const inherited = reexported.flatMap(exportsOf).filter((name) => name !== "default");
    return [...new Set([...names, ...inherited])].sort();
  };
  const exports = new Map([...modules.keys()].map((path) => [path, exportsOf(path)]));
  const importsOf = (/** @type {string} */ path) => statementsOf(path).imported;
  /** @param {readonly string[]} paths */
  const needsOf = (paths) => {
    const needs = new Set(paths);
    for (const path of needs) {
      for (const other of importsOf(path)) needs.add(other);
    }
    return needs;
  };
  return { exports, importsOf, needsOf };
}

/**
 * Returns the modules that a module imports statically, the modules that it exports with `*`, and
 * its other exports. Types and packages are left out.
 *
 * @param {string} path
 * @param {string} text
 */
function readStatements(path, text) {
  const [imports, exports] = parse(text, path);
  const statics = imports.filter(({ type, typeOnly, specifier }) =>
    (type === "static" || type === "reexport-star") && !typeOnly && specifier.startsWith(".")
  );
  const toPath = ({ specifier }) => posix.join(path, "..", specifier);
  return {
    imported: statics.map(toPath),
    reexported: statics.filter(({ type }) => type === "reexport-star").map(toPath),
    names: exports.filter(({ type, typeOnly }) => type !== "reexport-all" && !typeOnly)
      .map(({ name }) => name),
  };
}
