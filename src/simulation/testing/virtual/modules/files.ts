// Reads each file once for all worlds, and finds the files that it imports.

import { readFileSync, statSync } from "node:fs";
import process from "node:process";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { ModuleExports } from "../../../../actors/runtime/core/import_module.ts";
import { RUNTIME } from "../../../../actors/runtime/core/platform.ts";
import { warnOnce } from "../../../../actors/validate.ts";
import { ENVIRONMENT, type Fn } from "../patch.ts";
import { LIBRARY_PATH } from "../real_calls.ts";
import { compileScript, parseText } from "./compile.ts";
import {
  importShared,
  link,
  type ModuleText,
  nativeModule,
  readForImport,
  readForRequire,
} from "./sources.ts";
import type { ModuleSyntax } from "./syntax.ts";

export interface EsFile {
  readonly kind: "module";
  readonly text: ModuleText;
  readonly syntax: ModuleSyntax;
  /** The imported files, by specifier, in the order of evaluation. */
  readonly dependencies: Map<string, ModuleFile>;
  /** Whether this file and all files below it have their dependencies. */
  isComplete: boolean;
}

export interface CommonJsFile {
  readonly kind: "commonjs";
  readonly path: string;
  readonly text: ModuleText;
  readonly run: Fn;
}

export type ForeignFile =
  | CommonJsFile
  | { readonly kind: "json"; readonly path: string; readonly source: string }
  | { readonly kind: "builtin"; readonly name: string }
  | { readonly kind: "shared"; readonly exports: ModuleExports };

export type ModuleFile = EsFile | ForeignFile;

/** The folders of troupe's own modules, in the source or the built layout. */
const PACKAGE_URL = new URL("../../../../", import.meta.url).href;
const WORKERS_URL = new URL("../workers/", PACKAGE_URL).href;

/** What `import` finds, by URL. */
const imported = new Map<string, ModuleFile>();
/** What `require()` finds, by path. A loader may compile one file differently for each. */
const required = new Map<string, ModuleFile>();
/** The results of {@linkcode prepareImport}, by its arguments. */
const prepared = new Map<string, ModuleFile>();
/** The results of {@linkcode prepareRequire}, by the requiring file and the specifier. */
export const requiredBySpecifier: Map<string, ModuleFile> = new Map();
/** The size and the time of each of the user's own files when it was read, by path. */
const versions = new Map<string, string>();

function readVersion(path: string): string {
  const stats = ENVIRONMENT.run(undefined, () => statSync(path, { throwIfNoEntry: false }));
  return `${stats?.size} ${stats?.mtimeMs}`;
}

function recordVersion(path: string): void {
  if (!LIBRARY_PATH.test(path)) versions.set(path, readVersion(path));
}

/** Forgets all files if one has been edited, because each file refers to those that it imports. */
export function forgetEditedFiles(): void {
  if (versions.entries().every(([path, version]) => readVersion(path) === version)) return;
  for (const cache of [imported, required, prepared, requiredBySpecifier, versions]) cache.clear();
}

/** Returns whether all threads share the module at `url`, because it is a part of troupe. */
export function isOwnModule(url: string, specifier: string = url): boolean {
  return /^troupe(\/|$)/.test(specifier) ||
    [PACKAGE_URL, WORKERS_URL].some((own) => url.startsWith(own));
}

/**
 * Reads a module and all of its imports. Rejects as an `import()` of it would.
 *
 * @param specifier a URL, unless there is an `importer`
 * @param type the import's `type` attribute
 */
export async function prepareImport(
  specifier: string,
  importer?: ModuleText,
  type?: string,
): Promise<ModuleFile> {
  const key = [specifier, importer?.url, type].join("\0");
  const known = prepared.get(key);
  if (known !== undefined) return known;
  const url = importer === undefined ? specifier : resolveImport(specifier, importer);
  await link(url, type);
  const root = await findImported(url, specifier, type);
  for (const [file, name, type] of listMissingDependencies(root)) {
    file.dependencies.set(name, await findImported(file.text.resolve(name), name, type));
  }
  prepared.set(key, root);
  return root;
}

/** On Deno, the error of `import()` has a code, but that of `import.meta.resolve()` has none. */
function resolveImport(specifier: string, importer: ModuleText): string {
  try {
    return importer.resolve(specifier);
  } catch (error) {
    if (RUNTIME === "deno") (error as { code?: string }).code ??= "ERR_MODULE_NOT_FOUND";
    throw error;
  }
}

/** Reads the file that `require.resolve(specifier)` has found at `path`, and all of its imports. */
export function prepareRequire(path: string, specifier: string): ModuleFile {
  const root = findRequired(path, specifier);
  for (const [file, name] of listMissingDependencies(root)) {
    const url = file.text.resolve(name);
    const found = nativeModule.isBuiltin(url) ? url : fileURLToPath(url);
    file.dependencies.set(name, findRequired(found, name));
  }
  return root;
}

/** Yields each import below `root` that has no file yet. The caller must set that file. */
function* listMissingDependencies(
  root: ModuleFile,
): Generator<[importer: EsFile, specifier: string, type: string | undefined]> {
  const files = new Set<EsFile>();
  const add = (file: ModuleFile): unknown =>
    file.kind === "module" && !file.isComplete && files.add(file);
  add(root);
  for (const file of files) {
    for (const [specifier, type] of file.syntax.requests) {
      if (!file.dependencies.has(specifier)) yield [file, specifier, type];
      add(file.dependencies.get(specifier)!);
    }
  }
  for (const file of files) file.isComplete = true;
}

async function findImported(url: string, specifier: string, type?: string): Promise<ModuleFile> {
  if (nativeModule.isBuiltin(url)) return { kind: "builtin", name: url };
  if (type === "json" && url.startsWith("file:")) return findRequired(fileURLToPath(url), url);
  if (type !== undefined || isOwnModule(url, specifier)) {
    return { kind: "shared", exports: await importShared(url, type) };
  }
  if (imported.has(url)) return imported.get(url)!;
  const text = await readForImport(url);
  if (text.url !== url) return await findImported(text.url, specifier);
  if (text.format === "module") return addEsFile(text);
  const isScript = url.startsWith("file:") && ["commonjs", "json"].includes(text.format);
  const file = isScript ? findRequired(fileURLToPath(url), url) : await share(url, specifier);
  imported.set(url, file);
  return file;
}

async function share(url: string, specifier: string): Promise<ModuleFile> {
  warnOnce(
    `The simulation cannot copy "${specifier}", because it is not a local script. All threads ` +
      "share this module. If it keeps state, a seed may not repeat, so import it from npm or " +
      "from a file instead.",
  );
  return { kind: "shared", exports: await importShared(url) };
}

function findRequired(path: string, specifier: string): ModuleFile {
  if (nativeModule.isBuiltin(path)) return { kind: "builtin", name: path };
  return required.getOrInsertComputed(path, () => readRequired(path, specifier));
}

function readRequired(path: string, specifier: string): ModuleFile {
  const url = pathToFileURL(path).href;
  if (path.endsWith(".node") || isOwnModule(url, specifier)) {
    // Under Jest, only its replacement of `node:module` finds the running copy of troupe.
    return {
      kind: "shared",
      exports: process.getBuiltinModule("module").createRequire(path)(path),
    };
  }
  recordVersion(path);
  if (path.endsWith(".json")) {
    return { kind: "json", path, source: readFileSync(path, "utf8").replace(/^\ufeff/, "") };
  }
  const text = readForRequire(path, url);
  if (text.format === "module") return addEsFile(text);
  return { kind: "commonjs", path, text, run: compileScript(text, path) };
}

/** `import`, `require()` and concurrent imports must all get the same file. */
function addEsFile(text: ModuleText): ModuleFile {
  const known = imported.get(text.url);
  if (known?.kind === "module") return known;
  if (text.url.startsWith("file:")) recordVersion(fileURLToPath(text.url));
  const syntax = parseText(text, "module");
  const file: EsFile = { kind: "module", text, syntax, dependencies: new Map(), isComplete: false };
  imported.set(text.url, file);
  return file;
}
