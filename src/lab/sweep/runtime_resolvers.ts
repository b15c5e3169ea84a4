// Asks the runtime and its loaders how they resolve a specifier in a user's file.

import { statSync } from "node:fs";
import module from "node:module";
import { pathToFileURL } from "node:url";
import { RUNTIME } from "../../actors/runtime/core/platform.ts";
import type { DenoScopes } from "./deno_scopes.ts";
import { isRelative } from "./scan_imports.ts";
import type { SourceFile } from "./source_file.ts";

type Resolve = (specifier: string, context: object) => { readonly url: string };
type RegisterHooks = (hooks: {
  resolve(specifier: string, context: object, next: Resolve): object;
}) => { deregister(): void };

/** Node.js has this function since 22.15. */
const { registerHooks } = module as { registerHooks?: RegisterHooks };

/** Returns the URL that `require(specifier)` would load, or undefined if it would fail. */
export function resolveForRequire(specifier: string, importer: SourceFile): string | undefined {
  try {
    const path = module.createRequire(importer.realPath).resolve(specifier);
    return module.isBuiltin(path) ? path.replace(/^(?:node:)?/, "node:") : pathToFileURL(path).href;
  } catch {
    return undefined;
  }
}

/** Returns the URL that `import(specifier)` would load, or undefined if it would fail. */
export async function resolveForImport(
  specifier: string,
  importer: SourceFile,
  scopes: DenoScopes,
): Promise<string | undefined> {
  try {
    if (RUNTIME === "deno") return await resolveOnDeno(specifier, importer.path, scopes);
    if (registerHooks !== undefined) return await resolveWithHook(specifier, importer.realPath);
    // Older versions need a thread to answer, which a project with plain imports does not need.
    const isPlain = isRelative(specifier) || specifier.startsWith("node:");
    return (isPlain ? resolveForRequire(specifier, importer) : undefined) ??
      resolveOnHookThread(specifier, importer.realPath);
  } catch {
    return undefined;
  }
}

async function resolveOnDeno(
  specifier: string,
  importer: string,
  scopes: DenoScopes,
): Promise<string> {
  // Deno's hooks skip the import map for "node:", but not for another spelling of that scheme.
  const url = await resolveWithHook(specifier.replace(/^node:/, "NODE:"), importer);
  if (isRelative(specifier) || !url.startsWith("file:") || isFile(url)) return url;
  // Deno's hooks treat a name as a path if it maps to an npm package that is not loaded yet.
  const mapped = await scopes.resolve(specifier, importer);
  return URL.canParse(mapped) ? mapped : import.meta.resolve(mapped);
}

function isFile(url: string): boolean {
  return statSync(new URL(url), { throwIfNoEntry: false })?.isFile() ?? false;
}

let probeCount = 0;

/** Imports a made-up name, for which a hook resolves `specifier` without loading the result. */
async function resolveWithHook(specifier: string, importer: string): Promise<string> {
  const probe = `troupe-probe:${probeCount++}`;
  let url = "";
  const hooks = registerHooks!({
    resolve(name, context, next) {
      if (name !== probe) return next(name, context);
      url = next(specifier, { ...context, parentURL: pathToFileURL(importer).href }).url;
      return { url: "node:module", shortCircuit: true };
    },
  });
  try {
    await import(probe);
    return url;
  } finally {
    hooks.deregister();
  }
}

/** Lets `import.meta.resolve()` take another importer, which Node offers only behind a flag. */
const THREAD_HOOK = `data:text/javascript,${
  encodeURIComponent(`export function resolve(name, context, next) {
    if (!name.startsWith("troupe-resolve:")) return next(name, context);
    const { specifier, parentURL } = Object.fromEntries(new URL(name).searchParams);
    return next(specifier, { ...context, parentURL });
  }`)
}`;
let hasHookThread = false;

function resolveOnHookThread(specifier: string, importer: string): string {
  if (!hasHookThread) module.register(THREAD_HOOK);
  hasHookThread = true;
  const query = new URLSearchParams({ specifier, parentURL: pathToFileURL(importer).href });
  return import.meta.resolve(`troupe-resolve:?${query}`);
}
