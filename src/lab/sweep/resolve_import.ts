// Lists the files of the user's project to which a specifier can refer.

import module from "node:module";
import { dirname, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { normalizeModuleUrl } from "../../actors/runtime/core/load_counts.ts";
import { RUNTIME } from "../../actors/runtime/core/platform.ts";
import { resolveInScope } from "../../actors/testing/virtual/deno_scopes.ts";
import type { SourceFile } from "./source_file.ts";

/** The folders of troupe's own modules, in the source or the built layout. */
const OWN_FOLDERS = ["src/", "workers/", "lib/"].map((folder) =>
  normalizeModuleUrl(new URL(`../../../${folder}`, import.meta.url).href)
);

/**
 * Parts of the URLs of troupe's own files and of installed packages, also in Deno's cache. A
 * workspace package has none of them, because it resolves to its real folder.
 */
export const PACKAGE_URL_PARTS: readonly string[] = [
  ...OWN_FOLDERS,
  "/node_modules/",
  "/deno/npm/",
  "/npm/registry.",
];

/** troupe, or a URL with a scheme such as `node:`, `npm:` or `https:`. */
const PACKAGE_SPECIFIER = /^(?:(?!file:)\w{2,}:|troupe(?:\/|$))/;

/** Returns `a.ts` for `a.js`, and the reverse. */
export function swapLanguage(path: string): string {
  return path.replace(/[jt](?=s$)/, (letter) => letter === "j" ? "t" : "j");
}

/** Includes the files to which TypeScript, `moduleUrl()` and CommonJS resolve a path. */
export function listPossiblePaths(name: string, { path, realPath }: SourceFile): string[] {
  const endings = [".js", ".ts", "/index.js", "/index.ts"];
  // Deno resolves an import from the location of a symlink, and Node from its target.
  return [name, swapLanguage(name), ...endings.map((ending) => name + ending)]
    .flatMap((name) => [resolve(dirname(path), name), resolve(dirname(realPath), name)]);
}

/**
 * Returns the paths that `importer` can load with `specifier`. The runtime resolves an alias, such
 * as `#rules`, a workspace package, or an entry of tsconfig's `paths` or of Deno's import map.
 */
export async function resolveImport(
  specifier: string,
  importer: SourceFile,
): Promise<string[] | "package"> {
  if (isPackage(specifier)) return "package";
  if (/^\.\.?(?:\/|$)/.test(specifier)) {
    const paths = listPossiblePaths(specifier.replace(/\?.*/, ""), importer);
    const url = normalizeModuleUrl(pathToFileURL(paths[0]!).href);
    const isOwn = OWN_FOLDERS.some((folder) => url.startsWith(folder));
    return isOwn ? "package" : paths;
  }
  const urls = await resolveAlias(specifier, importer.realPath);
  return urls.some(isPackage) ? "package" : urls.map((url) => fileURLToPath(url));
}

function isPackage(specifier: string): boolean {
  return module.isBuiltin(specifier) || PACKAGE_SPECIFIER.test(specifier) ||
    PACKAGE_URL_PARTS.some((part) => normalizeModuleUrl(specifier).includes(part));
}

/** Returns the URLs for `import` and for `require()`, which can differ. */
async function resolveAlias(specifier: string, importer: string): Promise<string[]> {
  if (specifier.startsWith("file:")) return [specifier];
  const required = await attempt(() =>
    pathToFileURL(module.createRequire(importer).resolve(specifier)).href
  );
  // Asking for an import can cost a thread or a process, which most projects do not need.
  if (required.some(isPackage)) return required;
  const resolveForImport = RUNTIME === "deno" ? resolveOnDeno : resolveOnNode;
  return [...await attempt(() => resolveForImport(specifier, importer)), ...required];
}

async function attempt(resolveUrl: () => string | Promise<string>): Promise<string[]> {
  try {
    return [await resolveUrl()];
  } catch {
    return [];
  }
}

async function resolveOnDeno(specifier: string, importer: string): Promise<string> {
  return import.meta.resolve(await resolveInScope(specifier, importer));
}

/** Lets `import.meta.resolve()` take another importer, which Node offers only behind a flag. */
const RESOLVE_HOOK = `data:text/javascript,${
  encodeURIComponent(`export function resolve(name, context, next) {
    if (!name.startsWith("troupe-resolve:")) return next(name, context);
    const { specifier, parentURL } = Object.fromEntries(new URL(name).searchParams);
    return next(specifier, { ...context, parentURL });
  }`)
}`;
let hookRegistration: Promise<void> | undefined;

async function resolveOnNode(specifier: string, importer: string): Promise<string> {
  await (hookRegistration ??= registerResolveHook());
  const query = new URLSearchParams({ specifier, parentURL: pathToFileURL(importer).href });
  return import.meta.resolve(`troupe-resolve:?${query}`);
}

async function registerResolveHook(): Promise<void> {
  // Node.js 20 has only the older API, which runs the hook on a thread.
  const { registerHooks } = module as { registerHooks?(hooks: object): unknown };
  if (registerHooks === undefined) module.register(RESOLVE_HOOK);
  else registerHooks(await import(RESOLVE_HOOK));
}
