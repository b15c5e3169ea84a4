import { importsOf, resolveImport, violation } from "./source.mjs";

/** The number of files that may import each other, directly or indirectly, if types count too. */
const MAX_CYCLE_FILES = 6;

/**
 * The sizes of the larger cycles, each listed under its central file. A size must be exact, so that
 * a cycle that has shrunk cannot grow again.
 */
const LARGE_CYCLES = new Map([
  ["src/actors/cell/actor_cell.ts", 13],
  ["src/keys/jobs/key_jobs.ts", 8],
  ["src/keys/keeper/keeper.ts", 12],
  ["src/p2p/cluster/context.ts", 9],
]);

/** @typedef {ReadonlyMap<string, readonly string[]>} Imports */

/**
 * Limits the cycles that type imports create in src/. They are harmless at run time, but no file of
 * a cycle can be understood without the others.
 *
 * @param {readonly import("typescript").SourceFile[]} sources
 * @returns {Generator<import("./source.mjs").Violation>}
 */
export function* checkTypeCycles(sources) {
  const modules = sources.filter(({ fileName }) => fileName.startsWith("src/"));
  const imports = new Map(modules.map((source) => [source.fileName, listStaticImports(source)]));
  const reachable = new Map(
    [...imports.keys()].map((file) => [file, findReachable(file, imports)]),
  );
  for (const source of modules) {
    const file = source.fileName;
    const cycle = [...reachable.get(file) ?? []].filter((to) => reachable.get(to)?.has(file))
      .sort();
    const listedSize = LARGE_CYCLES.get(file);
    const limit = listedSize ?? MAX_CYCLE_FILES;
    const representative = cycle.find((each) => LARGE_CYCLES.has(each)) ?? cycle[0];
    if (file === representative && cycle.length > limit) {
      yield violation(
        source,
        `is in a cycle of ${cycle.length} files, including type imports, but the limit is ${limit}. ` +
          `Move the shared types to a file outside the cycle: ${cycle.join(", ")}`,
      );
    } else if (listedSize !== undefined && cycle.length < listedSize) {
      yield violation(
        source,
        `is in a cycle of only ${cycle.length} files: lower or remove its row in ` +
          "scripts/purity/type_cycles.mjs",
      );
    }
  }
}

/** @param {import("typescript").SourceFile} source */
function listStaticImports(source) {
  return [...importsOf(source)]
    .filter(({ typeOnly, node }) => typeOnly || node.parent === source)
    .map(({ specifier }) => resolveImport(source, specifier));
}

/** @param {string} file @param {Imports} imports */
function findReachable(file, imports) {
  const reached = new Set(imports.get(file));
  // Iterating a Set also visits the entries that are added during the loop.
  for (const each of reached) {
    for (const next of imports.get(each) ?? []) reached.add(next);
  }
  return reached;
}
