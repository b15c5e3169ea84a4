import { posix } from "node:path";
import { fromRoot, root } from "../files.mjs";

/** Precedes a module's path to name the entry point that loads the module with its groups. */
export const ENTRY_PREFIX = "entry:";

/**
 * Returns an esbuild plugin that generates those entry points, and points dynamic imports to them.
 * The modules themselves must not import their groups, because the cycles would change the order
 * in which modules run.
 *
 * @param {import("./import_graph.mjs").ImportGraph} graph
 * @param {(paths: readonly string[]) => readonly string[]} completeGroups
 * @returns {import("esbuild").Plugin}
 */
export function createEntriesPlugin({ exports }, completeGroups) {
  const namespace = ENTRY_PREFIX.slice(0, -1);
  return {
    name: "entries",
    setup(build) {
      build.onResolve(
        { filter: new RegExp(`^${ENTRY_PREFIX}`) },
        ({ path }) => ({ path: path.slice(ENTRY_PREFIX.length), namespace }),
      );
      build.onResolve({ filter: /^\..*\.ts$/, namespace: "file" }, ({ path, importer, kind }) => {
        if (kind !== "dynamic-import") return undefined;
        return { path: posix.join(fromRoot(importer), "..", path), namespace };
      });
      build.onLoad({ filter: /./, namespace }, ({ path }) => {
        const own = `export { ${exports.get(path)?.join(", ")} } from "./${path}";\n`;
        return { resolveDir: root, contents: own + renderImports(completeGroups([path])) };
      });
    },
  };
}

/**
 * Returns the statements with which a module in the repository root loads `paths`.
 *
 * @param {readonly string[]} paths
 */
export function renderImports(paths) {
  return paths.map((path) => `import "./${path}";\n`).join("");
}
