import { importsOf, resolveImport, violation } from "./source.mjs";

/**
 * The entry module of simulated clusters, which must load in a browser, and the only module under
 * it that may import Node built-ins.
 */
const SIMULATION = "src/p2p/cluster/simulated_cluster.ts";
const PLATFORM = "src/actors/runtime/core/platform.ts";

/** @typedef {import("./source.mjs").Violation} Violation */
/** @typedef {{ to: string, node: import("typescript").Node }} Edge */

/**
 * Checks the import graph of src/ for cycles, and for Node built-ins that the simulation would
 * load. Type-only and dynamic imports are ignored, because they load nothing at startup.
 *
 * @param {readonly import("typescript").SourceFile[]} sources
 * @returns {Generator<Violation>}
 */
export function* checkImportGraph(sources) {
  const edges = new Map(
    sources.filter(({ fileName }) => fileName.startsWith("src/")).map((
      source,
    ) => /** @type {const} */ ([source.fileName, [...listRuntimeImports(source)]])),
  );
  yield* findCycles(edges);
  yield* findPlatformImports(edges);
}

/** @param {import("typescript").SourceFile} source @returns {Generator<Edge>} */
function* listRuntimeImports(source) {
  for (const { specifier, typeOnly, node } of importsOf(source)) {
    if (typeOnly || node.parent !== source) continue;
    yield { to: resolveImport(source, specifier), node };
  }
}

/** @param {ReadonlyMap<string, readonly Edge[]>} edges @returns {Generator<Violation>} */
function* findCycles(edges) {
  /** @type {Set<string>} */
  const done = new Set();
  /** @type {string[]} */
  const path = [];
  /** @param {string} file @returns {Generator<Violation>} */
  function* walk(file) {
    path.push(file);
    for (const { to, node } of edges.get(file) ?? []) {
      const since = path.indexOf(to);
      if (since >= 0) {
        yield violation(
          node,
          `creates an import cycle: ${[...path.slice(since), to].join(" -> ")}`,
        );
      } else if (!done.has(to)) yield* walk(to);
    }
    path.pop();
    done.add(file);
  }
  for (const file of edges.keys()) if (!done.has(file)) yield* walk(file);
}

/** @param {ReadonlyMap<string, readonly Edge[]>} edges @returns {Generator<Violation>} */
function* findPlatformImports(edges) {
  const reached = new Set([SIMULATION]);
  // Iterating a Set also visits the entries that are added during the loop.
  for (const file of reached) {
    for (const { to, node } of edges.get(file) ?? []) {
      if (to.startsWith("src/")) reached.add(to);
      else if (to.startsWith("node:") && file !== PLATFORM) {
        yield violation(
          node,
          `imports ${to}, but simulated clusters load this file: use ${PLATFORM}`,
        );
      }
    }
  }
}
