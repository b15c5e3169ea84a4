// Holds the modules of one simulated thread, and evaluates its ES modules as the language
// specifies. Threads share each file's code, but not its state.

import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import type { ModuleExports } from "../../../../actors/runtime/core/import_module.ts";
import type { PauseTime, SimulatedEnvironment, ThreadModules } from "../../../ambient.ts";
import { ENVIRONMENT } from "../patch.ts";
import { type Binding, listExports, listImports } from "./bindings.ts";
import { CommonJsModules, describeExports } from "./commonjs.ts";
import { type CompiledModule, compileModule, type Getters } from "./compile.ts";
import { type EsFile, type ModuleFile, prepareImport } from "./files.ts";
import type { ModuleText } from "./sources.ts";
import { DEFAULT } from "./syntax.ts";
import { onBehalfOfThread } from "./test_hooks.ts";

/** One thread's copy of an ES module. */
interface Copy {
  /** The text that the thread runs, which may have been edited since. */
  readonly file: EsFile;
  /** Exists once the variables are declared, which a cycle may need before the evaluation. */
  run?: () => unknown;
  getters?: Getters;
  /** Exists once the evaluation has begun. The files of a cycle finally share one outcome. */
  outcome?: Outcome;
  /** While the copy is on the stack, the lowest position there that its imports lead back to. */
  cycleStart?: number | undefined;
  hasRun?: true;
}

interface Outcome {
  /** Exists while the module or one of its imports awaits, and after that has failed. */
  ended?: Promise<unknown> | undefined;
  failure?: { readonly error: unknown };
}

/** The code of each module, for each combination of the arguments of `compileModule`. */
const compiled = new WeakMap<EsFile, Map<string, CompiledModule>>();
/** The number of modules that each thread is evaluating. */
const evaluations = new WeakMap<SimulatedEnvironment, number>();

/** Returns whether the top-level code of a module may be running in the thread `environment`. */
export function isEvaluatingModule(environment: SimulatedEnvironment): boolean {
  return Boolean(evaluations.get(environment));
}

export class ModuleTable implements ThreadModules {
  readonly #pauseTime: PauseTime;
  /** By URL, because all files are read again after an edit, even while this thread runs. */
  readonly #copies = new Map<string, Copy>();
  readonly #namespaces = new Map<ModuleFile, ModuleExports>();
  /** The copies whose evaluation has begun, and whose cycle still has files to begin. */
  readonly #stack: Copy[] = [];
  readonly #commonJs = new CommonJsModules({
    require: (file) => this.#require(file),
    createImport: (text) => this.#createImport(text),
  });

  constructor(pauseTime: PauseTime) {
    this.#pauseTime = pauseTime;
  }

  async import(specifier: string, importer?: ModuleText, type?: string): Promise<ModuleExports> {
    const file = await this.#pauseTime(
      onBehalfOfThread(() => prepareImport(specifier, importer, type)),
    );
    const environment = ENVIRONMENT.getStore();
    const count = (change: number): unknown =>
      environment && evaluations.set(environment, (evaluations.get(environment) ?? 0) + change);
    count(1);
    try {
      await this.#evaluate(file);
    } finally {
      count(-1);
    }
    return this.#getNamespace(file);
  }

  #createImport(
    text: ModuleText,
  ): (name: unknown, options?: ImportCallOptions) => Promise<unknown> {
    return async (name, options) => {
      return await this.import(`${name}`, text, options?.with?.["type"]);
    };
  }

  #require(file: EsFile): unknown {
    if (this.#evaluate(file) !== undefined) {
      const error = new Error(`require() cannot load ${file.text.url}, because it uses await`);
      throw Object.assign(error, { code: "ERR_REQUIRE_ASYNC_MODULE" });
    }
    const all = this.#getNamespace(file);
    if ("module.exports" in all) return all["module.exports"];
    if (!("default" in all) || "__esModule" in all) return all;
    const marker = { value: true, enumerable: true };
    return Object.create(null, { ...Object.getOwnPropertyDescriptors(all), __esModule: marker });
  }

  #getCopy(file: EsFile): Copy {
    return this.#copies.getOrInsertComputed(file.text.url, (): Copy => ({ file }));
  }

  /** Runs `file` after its dependencies, once. Returns a promise only if any of them awaits. */
  #evaluate(file: ModuleFile): Promise<unknown> | undefined {
    if (file.kind !== "module") return void (file.kind !== "builtin" && this.#getNamespace(file));
    const copy = this.#getCopy(file);
    if (copy.outcome?.failure) throw copy.outcome.failure.error;
    if (copy.outcome) return copy.outcome.ended;
    const outcome: Outcome = copy.outcome = {};
    const position = copy.cycleStart = this.#stack.push(copy) - 1;
    try {
      outcome.ended = this.#evaluateNew(file, copy)?.then(() => outcome.ended = undefined);
      // An importer that has already failed does not wait for this module.
      outcome.ended?.catch(() => {});
      return outcome.ended;
    } catch (error) {
      outcome.failure = { error };
      throw error;
    } finally {
      if (copy.cycleStart === position || outcome.failure) {
        for (const member of this.#stack.splice(position)) {
          [member.outcome, member.cycleStart] = [outcome, undefined];
        }
      }
    }
  }

  #evaluateNew(file: EsFile, copy: Copy): Promise<unknown> | undefined {
    const waits: Promise<unknown>[] = [];
    let isInCycle = false;
    for (const dependency of file.dependencies.values()) {
      const ended = this.#evaluate(dependency);
      if (ended !== undefined) waits.push(ended);
      const start = dependency.kind === "module" ? this.#getCopy(dependency).cycleStart : undefined;
      if (start === undefined) continue;
      copy.cycleStart = Math.min(copy.cycleStart!, start);
      isInCycle = true;
    }
    const run = (): Promise<unknown> | undefined => {
      const result = this.#declare(file, isInCycle).run!();
      if (file.syntax.isAsync) return (result as Promise<unknown>).then(() => copy.hasRun = true);
      copy.hasRun = true;
      return undefined;
    };
    return waits.length > 0 ? Promise.all(waits).then(run) : run();
  }

  /** Connects the copy of `file` to its imports, but runs none of its statements yet. */
  #declare(file: EsFile, isHoisted: boolean): Copy {
    const copy = this.#getCopy(file);
    if (copy.run !== undefined) return copy;
    const live: string[] = [];
    const values: unknown[] = [];
    const readers: (() => unknown)[] = [];
    for (const [local, binding] of listImports(file)) {
      if (this.#isFinal(binding)) values.push(this.#read(binding));
      else {
        live.push(local);
        readers.push(() => this.#read(binding));
      }
    }
    const create = compiled.getOrInsertComputed(file, () => new Map<string, CompiledModule>())
      .getOrInsertComputed(
        `${isHoisted} ${live}`,
        () => compileModule(file.text.url, file.syntax, live, isHoisted),
      );
    copy.run = create({
      meta: createMeta(file.text),
      load: this.#createImport(file.text),
      require: (specifier) => this.#commonJs.createRequire(file.text.url)(specifier),
      values,
      readers,
      setGetters: (getters) => void (copy.getters = getters),
    });
    return copy;
  }

  /** Returns whether `binding` has a value that no longer changes. */
  #isFinal(binding: Binding): boolean {
    const { file } = binding;
    if (file.kind === "builtin" || file.kind === "shared") return true;
    if (file.kind !== "module") return this.#namespaces.has(file);
    if (binding.kind === "variable" && file.syntax.reassigned.has(binding.local)) return false;
    return this.#getCopy(file).hasRun === true;
  }

  #read(binding: Binding): unknown {
    if (binding.kind === "namespace") return this.#getNamespace(binding.file);
    if (binding.kind === "property") return this.#readProperty(binding.file, binding.name);
    const { file } = this.#getCopy(binding.file);
    if (file !== binding.file) {
      // An edit may have renamed the variable.
      const [name] = binding.file.syntax.exports.entries().find(([, own]) =>
        own === binding.local
      )!;
      return this.#readProperty(file, name);
    }
    const value = this.#declare(binding.file, true).getters![binding.local]!();
    const isUnnamed = binding.local === DEFAULT && typeof value === "function" &&
      value.name === DEFAULT;
    return isUnnamed ? Object.defineProperty(value, "name", { value: "default" }) : value;
  }

  #readProperty(file: ModuleFile, name: string): unknown {
    if (file.kind === "builtin") {
      // Most imports need no namespace, which each thread would have to create.
      const exports = this.#commonJs.load(file) as ModuleExports;
      return name === "default" ? exports : exports[name];
    }
    const namespace = this.#getNamespace(file);
    if (file.kind !== "module" || name in namespace) return namespace[name];
    throw new SyntaxError(`${file.text.url} does not provide an export named '${name}'`);
  }

  #getNamespace(file: ModuleFile): ModuleExports {
    if (file.kind === "shared") return file.exports;
    const own = file.kind === "module" ? this.#getCopy(file).file : file;
    return this.#namespaces.getOrInsertComputed(own, () => {
      const namespace = Object.create(null, { [Symbol.toStringTag]: { value: "Module" } });
      const described = this.#describeExports(own);
      for (const name of [...described.keys()].sort()) {
        Object.defineProperty(namespace, name, { ...described.get(name), enumerable: true });
      }
      return Object.preventExtensions(namespace);
    });
  }

  #describeExports(file: ModuleFile): Map<string, PropertyDescriptor> {
    if (file.kind !== "module") {
      const exports = this.#commonJs.load(file);
      const described = describeExports(file.kind === "json" ? undefined : exports);
      return described.set("default", { value: exports });
    }
    const { bindings, foreignStars } = listExports(file);
    const described = new Map<string, PropertyDescriptor>();
    for (const other of foreignStars) {
      const all = this.#getNamespace(other);
      for (const name of Object.keys(all)) described.set(name, { get: () => all[name] });
    }
    described.delete("default");
    for (const [name, binding] of bindings) {
      const get = (): unknown => this.#read(binding);
      // Reading another namespace now could lead back to this one.
      const isKnown = binding.kind === "variable" && this.#isFinal(binding);
      described.set(name, isKnown ? { value: get() } : { get });
    }
    return described;
  }
}

function createMeta(text: ModuleText): object {
  const { url } = text;
  const resolve = (name: string): string => ENVIRONMENT.run(undefined, text.resolve, name);
  if (!url.startsWith("file:")) return { url, main: false, resolve };
  const filename = fileURLToPath(url);
  return { url, filename, dirname: dirname(filename), main: false, resolve };
}
