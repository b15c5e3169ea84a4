// Holds the CommonJS and JSON files of one simulated thread, and gives the thread its `require()`.

import { dirname, extname } from "node:path";
import process from "node:process";
import { ENVIRONMENT, type Fn } from "../patch.ts";
import { PATCHABLE_ZLIB } from "../zlib.ts";
import { type EsFile, type ForeignFile, prepareRequire, requiredBySpecifier } from "./files.ts";
import { type ModuleText, nativeModule } from "./sources.ts";
import { onBehalfOfThread } from "./test_hooks.ts";

/** The ES modules of the same thread. */
export interface EsModules {
  require(file: EsFile): unknown;
  /** Returns the `import()` of the module with `text`. */
  createImport(text: ModuleText): Fn;
}

/** The runtime's `require()` for one file, and the folders that it searches. */
interface Lookups {
  readonly native: NodeJS.Require;
  readonly paths: string[];
}

const lookupsByFile = new Map<string, Lookups>();

function getLookups(from: string | URL): Lookups {
  return lookupsByFile.getOrInsertComputed(String(from), () => {
    const native = nativeModule.createRequire(from);
    return { native, paths: native.resolve.paths("package") ?? [] };
  });
}

export class CommonJsModules {
  readonly #esModules: EsModules;
  /** The thread's `require.cache`. */
  readonly #cache: Record<string, NodeJS.Module> = Object.create(null);
  /** The thread's `require.extensions`. */
  readonly #extensions: NodeJS.Require["extensions"] = Object.create(
    Reflect.get(nativeModule, "_extensions"),
  );
  readonly #builtins = new Map<string, unknown>();

  constructor(esModules: EsModules) {
    this.#esModules = esModules;
  }

  /** Returns the `module.exports` of `file`, and first runs the file unless it is in the cache. */
  load(file: ForeignFile, parent?: NodeJS.Module): unknown {
    if (file.kind === "shared") return file.exports;
    if (file.kind === "builtin") {
      const name = file.name.replace(/^(node:)?/, "node:");
      return this.#builtins.getOrInsertComputed(name, () => this.#adaptBuiltin(name));
    }
    const { path } = file;
    if (this.#cache[path] !== undefined) return this.#cache[path].exports;
    const module = this.#cache[path] = new nativeModule.Module(path, parent);
    module.filename = path;
    try {
      if (file.kind === "json") module.exports = parseJson(file.source, path);
      else {
        const { exports } = module;
        const require = module.require = this.createRequire(path, module);
        const load = this.#esModules.createImport(file.text);
        module.paths = [...getLookups(path).paths];
        file.run.call(exports, exports, require, module, path, dirname(path), load);
      }
    } catch (error) {
      delete this.#cache[path];
      throw error;
    }
    module.loaded = true;
    return module.exports;
  }

  createRequire(from: string | URL, parent?: NodeJS.Module): NodeJS.Require {
    const { native } = getLookups(from);
    const require = (specifier: string): unknown => {
      const handled = this.#loadWithHandler(native, specifier, parent);
      if (handled !== undefined) return handled.exports;
      // A loader's own use of files and randomness is no part of the simulation.
      const file = requiredBySpecifier.getOrInsertComputed(
        `${from}\0${specifier}`,
        () =>
          ENVIRONMENT.run(
            undefined,
            onBehalfOfThread(() => prepareRequire(native.resolve(specifier), specifier)),
          ),
      );
      return file.kind === "module" ? this.#esModules.require(file) : this.load(file, parent);
    };
    return Object.assign(require, native, { cache: this.#cache, extensions: this.#extensions });
  }

  /** Loads a file for whose extension the thread has set a handler in `require.extensions`. */
  #loadWithHandler(
    native: NodeJS.Require,
    specifier: string,
    parent?: NodeJS.Module,
  ): NodeJS.Module | undefined {
    const extension = extname(specifier);
    if (extension in native.extensions || !(extension in this.#extensions)) return undefined;
    const path = ENVIRONMENT.run(undefined, () => native.resolve(specifier));
    if (this.#cache[path] !== undefined) return this.#cache[path];
    const module = Object.assign(new nativeModule.Module(path, parent), { filename: path });
    ENVIRONMENT.run(undefined, () => this.#extensions[extension]!(module, path));
    return this.#cache[path] = module;
  }

  /** Unlike `import` on Deno, returns the functions that the simulation has patched. */
  #adaptBuiltin(name: string): unknown {
    if (name === "node:zlib") return PATCHABLE_ZLIB;
    const exports = process.getBuiltinModule(name)!;
    // A module that starts its program only `if (isMainThread)` must not start it in each copy.
    if (name === "node:worker_threads") return { ...exports, isMainThread: false };
    if (name !== "node:module") return exports;
    const createRequire = (from: string | URL): NodeJS.Require => this.createRequire(from);
    const adapted: object = new Proxy(exports, {
      get(target, key) {
        if (key === "createRequire") return createRequire;
        return key === "Module" ? adapted : Reflect.get(target, key);
      },
    });
    return adapted;
  }
}

function parseJson(source: string, path: string): unknown {
  try {
    return JSON.parse(source);
  } catch (error) {
    throw new SyntaxError(`${path}: ${(error as Error).message}`);
  }
}

/** The properties that every function has, which are no exports. */
const FUNCTION_PROPERTIES = ["arguments", "caller", "length", "name", "prototype"];

/**
 * Describes the named exports of a file that is no ES module. As in the runtime, they keep the
 * values that they have now. Getters stay lazy, because they may load further modules or warn.
 */
export function describeExports(exports: unknown): Map<string, PropertyDescriptor> {
  const described = new Map<string, PropertyDescriptor>();
  if (Object(exports) !== exports) return described;
  for (const name of Object.getOwnPropertyNames(exports)) {
    const { get, value, enumerable } = Object.getOwnPropertyDescriptor(exports, name)!;
    if (!enumerable && FUNCTION_PROPERTIES.includes(name)) continue;
    described.set(name, get === undefined ? { value } : { get: get.bind(exports) });
  }
  return described;
}
