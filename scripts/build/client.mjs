// Bundles the help and the commands that only talk to a running cluster into one file. They run no
// user code, so they need not share classes with the library, and one file loads twice as fast.
import { basename, posix } from "node:path";
import { build } from "esbuild";
import { fromRoot } from "../files.mjs";
import { OPTIONS } from "./compile.mjs";
import { ENTRY_PREFIX } from "./entries.mjs";
import { createModuleUrlPlugin } from "./module_urls.mjs";
import { globalProcess } from "./packages.mjs";

export const CLIENT_BUNDLE = "cli-client";

const COMMAND_TABLE = "src/cli/commands/command_table.ts";
/** Captures the name and the module of a command in that table. */
const TABLE_ROW = /\bname: "([^"]+)",[^]*?\bimport\("([^"]+)"\)/g;
/** The lazily imported modules in the bundle. The others start a cluster, a console or a server. */
const INCLUDED = /^src\/cli\/(commands\/cluster\/(?!(up|watch|attach)\.ts)|control\/)/;

/**
 * Returns the first arguments with which `troupe` loads this bundle.
 *
 * @param {import("./bundle.mjs").Modules} modules
 */
export function listClientWords(modules) {
  const commands = [...String(modules.get(COMMAND_TABLE)).matchAll(TABLE_ROW)]
    .filter(([, , path]) => INCLUDED.test(posix.join(COMMAND_TABLE, "..", path)));
  return ["--help", "-h", "--version", ...commands.map(([, name]) => name)];
}

/**
 * Writes the bundle, and returns its metafile.
 *
 * @param {import("./bundle.mjs").Modules} modules
 * @param {import("esbuild").Metafile} library the split bundle, which has all other lazy modules
 */
export async function bundleClient(modules, library) {
  const { metafile } = await build({
    ...OPTIONS,
    entryPoints: ["src/cli/main.ts"],
    outfile: `dist/lib/${CLIENT_BUNDLE}.js`,
    bundle: true,
    // No stack trace of a user passes through this file, and the map would enlarge the package.
    sourcemap: false,
    // commander is CommonJS, and requires only built-in modules.
    banner: { js: "const require = process.getBuiltinModule;" },
    plugins: [createLibraryPlugin(library), globalProcess, createModuleUrlPlugin(modules)],
  });
  return metafile;
}

/**
 * Returns an esbuild plugin that points dynamic imports to the files of `library`.
 *
 * @param {import("esbuild").Metafile} library
 * @returns {import("esbuild").Plugin}
 */
function createLibraryPlugin({ outputs }) {
  const files = new Map(
    Object.entries(outputs).map(([path, { entryPoint }]) => [entryPoint, `./${basename(path)}`]),
  );
  return {
    name: "library",
    setup(build) {
      build.onResolve({ filter: /./ }, async ({ path, importer, kind, resolveDir }) => {
        if (kind !== "dynamic-import") return undefined;
        const target = await build.resolve(path, {
          kind: "import-statement",
          resolveDir,
          importer,
        });
        if (target.external) return undefined;
        const module = fromRoot(target.path);
        if (INCLUDED.test(module)) return undefined;
        // The library has no file for an installed package.
        const file = files.get(ENTRY_PREFIX + module) ?? files.get(module) ?? path;
        if (file.endsWith(".ts")) throw new Error(`The library has no file for ${module}`);
        return { path: file, external: true };
      });
    },
  };
}
