import { build } from "esbuild";
import { OPTIONS } from "./compile.mjs";

/**
 * @typedef {object} ImportGraph
 * @property {ReadonlyMap<string, readonly string[]>} exports the names that each module exports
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
  const { metafile } = await build({
    ...OPTIONS,
    entryPoints: [...modules.keys()],
    outdir: "dist",
    bundle: true,
    splitting: true,
    packages: "external",
    sourcemap: false,
    write: false,
  });
  const exports = new Map(
    Object.values(metafile.outputs).flatMap(({ entryPoint, exports }) =>
      entryPoint === undefined ? [] : [[entryPoint, exports]]
    ),
  );
  /** @param {string} path */
  const importsOf = (path) => {
    if (!(path in metafile.inputs)) throw new Error(`The build names the missing module ${path}`);
    return metafile.inputs[path].imports
      .filter(({ kind, external }) => kind === "import-statement" && !external)
      .map(({ path }) => path);
  };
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
