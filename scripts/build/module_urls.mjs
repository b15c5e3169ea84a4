// Rewrites the URLs that modules compute from `import.meta.url`, which bundling would change.
import { posix } from "node:path";
import { transform } from "esbuild";
import { fromRoot } from "../files.mjs";

/** Matches a call of `moduleUrl()` and captures its path, or matches any other `import.meta.url`. */
const URL_EXPRESSION =
  /\bmoduleUrl\(\s*"([^"]+)",\s*import\.meta\.url,?\s*\)|\bimport\.meta\.url\b/g;

/**
 * Returns the paths of the files that a module passes to `moduleUrl()`.
 *
 * @param {string} module the module's path
 * @param {string} text the module's source
 */
export function findLoadedFiles(module, text) {
  return [...text.matchAll(URL_EXPRESSION)]
    .flatMap(([, path]) => path === undefined ? [] : [posix.join(module, "..", path)]);
}

/**
 * Returns an esbuild plugin that loads `modules`, so that each module computes the URLs that it
 * would without bundling.
 *
 * @param {import("./bundle.mjs").Modules} modules
 * @returns {import("esbuild").Plugin}
 */
export function createModuleUrlPlugin(modules) {
  return {
    name: "module-urls",
    setup(build) {
      build.onLoad({ filter: /\.ts$/, namespace: "file" }, async ({ path }) => {
        const module = fromRoot(path);
        const text = modules.get(module);
        if (text === undefined) return { loader: "ts" };
        return { loader: "ts", contents: await rewriteUrls(module, text) };
      });
    },
  };
}

/**
 * Rewrites the URL expressions in the source `text`. The same words in a string, such as an error
 * message, stay unchanged. To distinguish the two, each occurrence gets a unique name, and esbuild's
 * `define` renames the occurrences that are code.
 *
 * @param {string} module
 * @param {string} text
 */
async function rewriteUrls(module, text) {
  const offsets = [...text.matchAll(URL_EXPRESSION)].map(({ index }) => index);
  if (offsets.length === 0) return text;
  const { code } = await transform(text.replace(URL_EXPRESSION, (_, _path, at) => `$text${at}$`), {
    loader: "ts",
    define: Object.fromEntries(offsets.map((at) => [`$text${at}$`, `$code${at}$`])),
  });
  return text.replace(URL_EXPRESSION, (words, path, at) => {
    if (!code.includes(`$code${at}$`)) return words;
    if (path === undefined) return `${renderUrl(module)}.href`;
    // Keep the line breaks, so that the source map stays correct.
    return renderLoadedUrl(posix.join(module, "..", path)) + words.replace(/[^\n]/g, "");
  });
}

/**
 * Returns an expression for the URL of the built file of `path`. File tracers, such as that of
 * Next.js, recognize only the literal form `new URL("...", import.meta.url)`. The other branch runs
 * if an application bundles troupe as CommonJS, in which `import.meta.url` is undefined.
 *
 * @param {string} path
 */
function renderUrl(path) {
  const file = quoteBuiltPath(path);
  const script = 'globalThis.process.getBuiltinModule("node:url").pathToFileURL(__filename)';
  return `(import.meta.url ? new URL(${file}, import.meta.url) : new URL(${file}, ${script}))`;
}

/**
 * Like {@linkcode renderUrl}, but for a module, adds an `import()` that never runs. Without it,
 * Turbopack would trace the module but not its imports. The argument is not a string, so that
 * esbuild does not add the module to an application's bundle.
 *
 * @param {string} path
 */
function renderLoadedUrl(path) {
  if (!path.endsWith(".ts")) return renderUrl(path);
  return `[${renderUrl(path)}, () => import(new URL(${quoteBuiltPath(path)}, import.meta.url))][0]`;
}

/** Returns a string literal of the built file's path, relative to a bundle. @param {string} path */
function quoteBuiltPath(path) {
  return JSON.stringify(`../${path.replace(/\.ts$/, ".js")}`);
}
