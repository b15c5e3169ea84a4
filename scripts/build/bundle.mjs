import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { root } from "../files.mjs";
import { findLayer } from "../purity/source_layers.mjs";
import { bundleClient, CLIENT_BUNDLE, listClientWords } from "./client.mjs";
import { OPTIONS } from "./compile.mjs";
import { createEntriesPlugin, ENTRY_PREFIX, renderImports } from "./entries.mjs";
import { planGroups } from "./groups.mjs";
import { readImportGraph } from "./import_graph.mjs";
import { bundleLibp2p, LIBP2P_MODULES, libp2pAsFile } from "./libp2p.mjs";
import { addLicences } from "./licences.mjs";
import { createModuleUrlPlugin, findLoadedFiles } from "./module_urls.mjs";
import { ALIAS, globalProcess, packages } from "./packages.mjs";
import { put } from "./put.mjs";

const LIB = "dist/lib";
const EMPTY_SOURCE_MAP = JSON.stringify({ version: 3, sources: [], names: [], mappings: "" });
const CLI_MODULE = "src/cli/main.ts";
/**
 * The preamble of a CommonJS thread script. It replaces `import.meta.url` and `import()`. Code from
 * the V8 code cache cannot use `import()`, so the script's loader supplies `module.import`.
 */
const SCRIPT_PREAMBLE = `"use strict";
const scriptUrl = require("node:url").pathToFileURL(__filename).href;
const scriptImport = module.import ?? ((url) => import(url));`;

/** @typedef {ReadonlyMap<string, string>} Modules The source text of each module, by path. */

/**
 * Bundles the modules of src/ and workers/ into dist/lib/. Returns the paths of the written files.
 *
 * @param {Modules} all
 */
export async function bundle(all) {
  const modules = new Map([...all].filter(([path]) => !LIBP2P_MODULES.includes(path)));
  const entries = findEntryModules(modules);
  const graph = await readImportGraph(modules);
  const completeGroups = planGroups(graph);
  const parts = groupIntoParts([...graph.exports].filter(([path]) => !entries.has(path)));
  // Threads that load no user modules need not share classes with other bundles. Each is built as
  // one CommonJS file, which starts faster because it bypasses Node's ES module loader.
  const alone = [...entries].filter((path) => /^workers\/(\w+_thread|compiled)\.ts$/.test(path));
  const threads = await build({
    ...OPTIONS,
    entryPoints: alone,
    outdir: "dist",
    outbase: ".",
    outExtension: { ".js": ".cjs" },
    format: "cjs",
    define: { "import.meta.url": "scriptUrl" },
    banner: { js: SCRIPT_PREAMBLE },
    bundle: true,
    plugins: [globalProcess, createModuleUrlPlugin(rewriteDynamicImports(modules))],
  });
  for (const path of alone) entries.delete(path);
  const { metafile } = await build({
    ...OPTIONS,
    entryPoints: [
      ...[...entries].map((path) => ({ in: ENTRY_PREFIX + path, out: toBundleName(path) })),
      ...[...parts.keys()].map((part) => ({ in: `part:${part}`, out: part })),
    ],
    outdir: LIB,
    bundle: true,
    splitting: true,
    alias: ALIAS,
    plugins: [
      libp2pAsFile,
      createEntriesPlugin(graph, completeGroups),
      createModuleUrlPlugin(modules),
      createPartsPlugin(parts, completeGroups),
      packages,
    ],
  });
  const client = await bundleClient(modules, metafile);
  for (const made of [threads.metafile, metafile, client]) {
    addLicences(made);
    for (const path of Object.keys(made.outputs)) {
      if (path.endsWith(".map")) stubUnshippedSources(path);
    }
  }
  const stubs = alone.map((path) => {
    const [, name] = /([^/]+)\.ts$/.exec(path) ?? [];
    return put(`dist/${path.replace(/\.ts$/, ".js")}`, `import "./${name}.cjs";\n`);
  });
  stubs.push(...[...entries].map((path) => {
    const file = toBundleName(path);
    const { exports } = metafile.outputs[`${LIB}/${file}.js`] ?? {};
    if (path === CLI_MODULE) {
      return put(
        `dist/${path.replace(/\.ts$/, ".js")}`,
        renderCliStub(file, listClientWords(modules)),
      );
    }
    return writeStub(path, file, (exports ?? []).map((name) => [name, name]));
  }));
  for (const [part, members] of parts) {
    for (const [path, names] of members) {
      stubs.push(writeStub(path, part, names.map((name) => [getPartExportName(path, name), name])));
    }
  }
  return [
    ...Object.keys(threads.metafile.outputs),
    ...Object.keys(metafile.outputs),
    ...Object.keys(client.outputs),
    ...await bundleLibp2p(LIB),
    ...stubs,
  ];
}

/**
 * Adds placeholder content for the sources in a source map that the package does not ship.
 * Otherwise, Vite warns about each missing source. Empties a map that has only such sources.
 *
 * @param {string} path
 */
function stubUnshippedSources(path) {
  /** @type {{ sources: string[] }} */
  const map = JSON.parse(readFileSync(join(root, path), "utf8"));
  const sourcesContent = map.sources.map((source) =>
    /^\.\.\/\.\.\/(src|workers)\//.test(source) ? null : " "
  );
  if (!sourcesContent.includes(null)) put(path, EMPTY_SOURCE_MAP);
  else if (sourcesContent.includes(" ")) put(path, JSON.stringify({ ...map, sourcesContent }));
}

/**
 * Returns the modules that are loaded by path rather than imported: the entries in package.json,
 * the programs, and the modules that threads load.
 *
 * @param {Modules} modules
 */
function findEntryModules(modules) {
  const { bin, exports } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const named = [...JSON.stringify({ bin, exports }).matchAll(/dist\/([^"]+)\.js"/g)]
    .map(([, path]) => `${path}.ts`);
  const loaded = [...modules].flatMap(([path, text]) => findLoadedFiles(path, text));
  const programs = [...modules.keys()].filter((path) => /^workers\/|\/main\.ts$/.test(path));
  return new Set([...named, ...loaded, ...programs].filter((path) => modules.has(path)));
}

/**
 * Groups modules and their export names into one bundle part per layer of src/. Importing a module
 * then loads only its layer's part.
 *
 * @param {readonly (readonly [path: string, names: readonly string[]])[]} modules
 */
function groupIntoParts(modules) {
  /** @type {Map<string, (typeof modules)[number][]>} */
  const parts = new Map();
  for (const module of modules) {
    const layer = findLayer(module[0]) ?? module[0];
    const part = `part-${toBundleName(layer.replace("src/", ""))}`;
    parts.set(part, [...(parts.get(part) ?? []), module]);
  }
  return parts;
}

/**
 * Returns the unique name under which a bundle part exports `name` from the module at `path`.
 * @param {string} path
 * @param {string} name
 */
function getPartExportName(path, name) {
  return `${path} ${name}`;
}

/**
 * Returns an esbuild plugin that generates the entry module of each bundle part.
 *
 * @param {ReturnType<typeof groupIntoParts>} parts
 * @param {(paths: readonly string[]) => readonly string[]} completeGroups
 * @returns {import("esbuild").Plugin}
 */
function createPartsPlugin(parts, completeGroups) {
  return {
    name: "parts",
    setup(build) {
      build.onResolve(
        { filter: /^part:/ },
        ({ path }) => ({ path: path.slice(5), namespace: "part" }),
      );
      build.onLoad({ filter: /./, namespace: "part" }, ({ path }) => {
        const members = parts.get(path) ?? [];
        const all = members.flatMap(([module, names]) =>
          names.map((name) =>
            renderReexport([[name, getPartExportName(module, name)]], `./${module}`)
          )
        );
        const others = completeGroups(members.map(([module]) => module));
        return { resolveDir: root, contents: all.join("") + renderImports(others) };
      });
    },
  };
}

/**
 * Rewrites dynamic imports of URLs to `scriptImport`, for use in a CommonJS thread script.
 * @param {Modules} modules
 */
function rewriteDynamicImports(modules) {
  const change = (/** @type {string} */ text) =>
    text.replace(/\bawait import\((?!"\.)/g, "await scriptImport(");
  return new Map([...modules].map(([path, text]) => [path, change(text)]));
}

/**
 * Converts a module path to the name of its bundle file, such as `src-cli-main`.
 * @param {string} path
 */
function toBundleName(path) {
  return path.replace(/\.ts$/, "").replaceAll("/", "-");
}

/**
 * Writes a stub at the dist/ location of the module `path` that re-exports from the bundle `file`.
 *
 * @param {string} path
 * @param {string} file
 * @param {readonly (readonly [from: string, to: string])[]} names
 */
function writeStub(path, file, names) {
  const up = "../".repeat(path.split("/").length - 1);
  const target = `${up}lib/${file}.js`;
  const text = names.length === 0 ? `import "${target}";\n` : renderReexport(names, target);
  return put(`dist/${path.replace(/\.ts$/, ".js")}`, text);
}

/**
 * Returns the source of the CLI's entry stub, which imports the bundle `file`. It first checks the
 * Node version, in syntax that old versions can parse.
 *
 * @param {string} file
 * @param {readonly string[]} clientWords the first arguments for which the client bundle suffices
 */
function renderCliStub(file, clientWords) {
  return `#!/usr/bin/env node
if (!process.versions.deno && parseInt(process.versions.node) < 26) {
  console.error("error: troupe needs Node 26 or later; this is Node " + process.versions.node);
  console.error("  Install a newer one from https://nodejs.org");
  process.exit(2);
}
// Node's own code for a program that ends while it waits; the command sets another.
process.exitCode = 13;
// Node keeps the compiled modules for the next command, if the cache is writable. Deno cannot.
process.getBuiltinModule("node:module").enableCompileCache?.();
const clientWords = ${JSON.stringify(clientWords)};
if (clientWords.includes(process.argv[2])) import("../../lib/${CLIENT_BUNDLE}.js");
else import("../../lib/${file}.js");
`;
}

/**
 * Returns a statement that re-exports `names` from `module`.
 * @param {readonly (readonly [from: string, to: string])[]} names
 * @param {string} module
 */
function renderReexport(names, module) {
  const list = names.map(([from, to]) => `${JSON.stringify(from)} as ${JSON.stringify(to)}`);
  return `export { ${list.join(", ")} } from ${JSON.stringify(module)};\n`;
}
