// Asks the runtime and its loaders how they resolve a specifier in a user's file.

import { statSync } from "node:fs";
import module from "node:module";
import { pathToFileURL } from "node:url";
import { RUNTIME } from "../../actors/runtime/core/platform.ts";
import type { DenoScopes } from "./deno_scopes.ts";
import { isRelative } from "./scan_imports.ts";
import type { SourceFile } from "./source_file.ts";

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
    return await resolveWithHook(specifier, importer.realPath);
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
  const hooks = module.registerHooks({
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
