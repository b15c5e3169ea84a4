// Asks the runtime and its loaders for the JavaScript of a module and for the targets of its
// imports, without running the module. troupe therefore has no resolver or compiler of its own.

import type { RegisterHooksOptions } from "node:module";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import vm from "node:vm";
import { importModule, type ModuleExports } from "../../../../actors/runtime/core/import_module.ts";
import { RUNTIME } from "../../../../actors/runtime/core/platform.ts";
import { mayHaveLoader } from "../../../../actors/runtime/threads/tsx.ts";
import { cannotCopy } from "./errors.ts";

/** Whether troupe runs in a `vm` context, as under Jest. */
export const IS_IN_CONTEXT: boolean = vm.runInThisContext("Object") !== Object;

/** The runtime's own `node:module`. Jest replaces it for tests, but not for real threads. */
export const nativeModule: typeof import("node:module") =
  (IS_IN_CONTEXT ? vm.runInThisContext("process") : process).getBuiltinModule("node:module");

/** Saved before `observeModuleHooks()` wraps it. */
const { registerHooks } = nativeModule;

/** A module as the runtime would run it. */
export interface ModuleText {
  readonly url: string;
  /** As in the hooks of Node.js, such as `module` or `commonjs`. */
  readonly format: string;
  readonly source: string;
  /** The module's own `import.meta.resolve()`. */
  readonly resolve: (specifier: string) => string;
}

/**
 * The members of a CommonJS module on which `require()` hooks such as tsx rely. The last two
 * arguments of `_compile` are undocumented, and only Deno reads the last one.
 */
interface Loader extends NodeJS.Module {
  load(path: string): void;
  _compile(source: string, path: string, format?: string, usesSource?: boolean): void;
}

/** The parameters of the function in which a CommonJS file runs. */
export const COMMONJS_PARAMETERS: readonly string[] = [
  "exports",
  "require",
  "module",
  "__filename",
  "__dirname",
];

/** Keeps a generated module out of coverage reports. */
const GENERATED = "\n//# sourceURL=troupe";

const toDataUrl = (source: string): string => `data:text/javascript,${encodeURIComponent(source)}`;

const SCHEME = "troupe-source:";
const MARKER = /[?&]troupe-source=\d+$/;
/** Makes each marked URL unique, so that the runtime reads an edited file again. */
let readCount = 0;

/** Turns an import of `troupe-source:<url>` into a module that exports a {@linkcode ModuleText}. */
const HOOKS: RegisterHooksOptions = {
  resolve(specifier, context, next) {
    if (!specifier.startsWith(SCHEME)) return next(specifier, context);
    const found = next(specifier.slice(SCHEME.length), context);
    const separator = found.url.includes("?") ? "&" : "?";
    return { ...found, url: `${found.url}${separator}troupe-source=${++readCount}` };
  },
  load(markedUrl, context, next) {
    const url = markedUrl.replace(MARKER, "");
    if (url === markedUrl) return next(url, context);
    const { format, source: raw } = next(url, context);
    const source = typeof raw === "string" ? raw : new TextDecoder().decode(raw ?? undefined);
    const text = JSON.stringify({ url, format, source });
    return {
      format: "module",
      source: `export default { ...${text}, resolve: import.meta.resolve };${GENERATED}`,
      shortCircuit: true,
    };
  },
};

/** The runtime's own `import()`. Jest and Vitest replace it in the files that they load. */
const importNatively: (url: string) => Promise<ModuleExports> = RUNTIME === "deno"
  ? (url) => import(url)
  : compileImport();

function compileImport(): typeof importNatively {
  // Only absolute URLs are imported, so any path will do. The working directory may not exist.
  const path = `${process.execPath}.cjs`;
  const loader = new nativeModule.Module(path) as Loader;
  loader._compile(`module.exports = (url) => import(url);${GENERATED}`, path, "commonjs");
  return loader.exports;
}

let linkCount = 0;
let resolveUrl: ModuleText["resolve"] | undefined;
/** Node.js keeps a source map only as long as its module. */
const mappedModules: Loader[] = [];

/** Returns the end of an import statement. */
function formatRequest(url: string, type?: string): string {
  return JSON.stringify(url) + (type === undefined ? "" : ` with ${JSON.stringify({ type })}`);
}

/**
 * Lets the runtime load and link the module at `url` and its imports, but not run them. The runtime
 * thereby reports its own errors, downloads missing packages, and learns the source maps.
 *
 * @param type the import's `type` attribute
 */
export async function link(url: string, type?: string): Promise<void> {
  await importModule(url, () => linkStatement(`import ${formatRequest(url, type)};`));
}

/** Imports `statement` after a module that throws, which prevents its evaluation. */
async function linkStatement(statement: string): Promise<ModuleExports> {
  // The number makes the runtime try again after a failure. Node.js would print a thrown string.
  const stop = "data:text/javascript,throw { isLinked: true }";
  const source = `import "${stop}"; ${statement} // ${++linkCount}`;
  return await importNatively(toDataUrl(source)).catch((error) => {
    if (error?.isLinked !== true) throw error;
    return {};
  });
}

/** Imports a module that the threads share. The build cannot compile attributes that vary. */
export function importShared(url: string, type?: string): Promise<ModuleExports> {
  return import(
    type === undefined ? url : toDataUrl(`export { default } from ${formatRequest(url, type)};`)
  );
}

/**
 * Returns what `import` would load from the linked `url`. The result has the URL to which `url`
 * leads, such as the target of a symbolic link or the file of an `npm:` specifier.
 */
export async function readForImport(url: string): Promise<ModuleText> {
  try {
    // Without a loader, `require()` reads what `import` reads. Deno's sanitizers would report a
    // hook as a leak.
    const needsHooks = RUNTIME !== "deno" && mayHaveLoader();
    return await (needsHooks ? readWithHooks(url) : readWithRequire(url));
  } catch (cause) {
    throw cannotCopy(url, cause);
  }
}

async function readWithHooks(url: string): Promise<ModuleText> {
  const hooks = registerHooks(HOOKS);
  try {
    return withoutTypes((await importNatively(SCHEME + url))["default"] as ModuleText);
  } finally {
    hooks.deregister();
  }
}

async function readWithRequire(requested: string): Promise<ModuleText> {
  resolveUrl ??= createResolver(join(process.cwd(), "troupe"));
  const url = resolveUrl(requested);
  if (!/^file:.*(?<!\.wasm|\.node)$/.test(url)) {
    return { url, format: "other", source: "", resolve: resolveUrl };
  }
  const text = readForRequire(fileURLToPath(url), url);
  if (RUNTIME !== "deno" || text.format !== "commonjs") return text;
  // Deno's `import` may take a file without exports for an ES module, which then has no default.
  const isCommonJs = await linkStatement(`import all from ${formatRequest(url)};`)
    .then(() => true, () => false);
  return isCommonJs ? text : { ...text, format: "module" };
}

/** Returns what `require()` would load from the file at `path`, whose URL is `url`. */
export function readForRequire(path: string, url: string): ModuleText {
  const loader = new nativeModule.Module(path) as Loader;
  let read: { source: string; format: string | undefined } | undefined;
  loader._compile = (source, _, format) => read = { source, format };
  // Deno would run such a file at once, unless it goes through the handler for CommonJS.
  const bypassesCompile = RUNTIME === "deno" && /\.m[jt]s$/.test(path);
  if (bypassesCompile) Reflect.get(nativeModule, "_extensions")[".cjs"](loader, path);
  else loader.load(path);
  if (read === undefined) throw cannotCopy(url, "require() does not reveal its source");
  let resolver: ModuleText["resolve"] | undefined;
  const text = withoutTypes({
    url,
    format: bypassesCompile ? "module" : read.format ?? "",
    source: read.source.replace(/^\ufeff/, ""),
    resolve: (specifier) => (resolver ??= createResolver(path))(specifier),
  });
  return { ...text, format: text.format || detectFormat(text.source) };
}

/** If nothing names the format of a file, its syntax decides, as it does for the runtime. */
function detectFormat(source: string): string {
  try {
    vm.compileFunction(source, COMMONJS_PARAMETERS);
    return "commonjs";
  } catch {
    return "module";
  }
}

/** Returns the `import.meta.resolve()` of an imaginary file beside the file at `path`. */
function createResolver(path: string): ModuleText["resolve"] {
  const loader = new nativeModule.Module(path) as Loader;
  try {
    loader._compile(`export default import.meta;${GENERATED}`, `${path}.meta.mjs`, "module", true);
    return loader.exports.default.resolve.bind(loader.exports.default);
  } catch (cause) {
    throw cannotCopy("modules", cause);
  }
}

/** Node.js removes types after the hooks have run. */
function withoutTypes(text: ModuleText): ModuleText {
  if (!text.format.endsWith("typescript")) return text;
  // The function warns that it is experimental, although an import of the file does not.
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    const source = nativeModule.stripTypeScriptTypes(text.source);
    return { ...text, format: text.format.replace(/-?typescript/, ""), source };
  } finally {
    process.emitWarning = emitWarning;
  }
}

/** Makes the runtime map the stack frames of a CommonJS file that a loader has compiled. */
export function registerSourceMap({ source }: ModuleText, path: string): void {
  const start = source.lastIndexOf("//# sourceMappingURL=");
  if (start < 0 || RUNTIME === "deno" || !process.sourceMapsEnabled) return;
  const [comment] = source.slice(start).split(/[\s"'`](?!sourceMappingURL)/, 1);
  const loader = new nativeModule.Module(path) as Loader;
  mappedModules.push(loader);
  // Coverage needs the lengths of the lines, but the code must not run.
  loader._compile(source.slice(0, start).replace(/./g, " ") + comment, path);
}
