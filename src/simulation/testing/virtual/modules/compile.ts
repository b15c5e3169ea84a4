// Compiles the text of a module to a function, which each thread then calls for its own copy.

import process from "node:process";
import vm from "node:vm";
import { RUNTIME } from "../../../../actors/runtime/core/platform.ts";
import type { Fn } from "../patch.ts";
import { cannotCopy } from "./errors.ts";
import { formatScriptName } from "./script_name.ts";
import {
  COMMONJS_PARAMETERS,
  IS_IN_CONTEXT,
  type ModuleText,
  registerSourceMap,
} from "./sources.ts";
import {
  FILLER,
  formatFunctionKeywords,
  LOAD,
  META,
  type ModuleSyntax,
  parseModule,
} from "./syntax.ts";

/** A getter for each variable that a module exports, by local name. */
export type Getters = Readonly<Record<string, () => unknown>>;

/** What one copy of an ES module receives from its thread. */
export interface Surroundings {
  readonly meta: object;
  /** Replaces `import()`. */
  readonly load: Fn;
  /** Replaces the global `require()` of Deno's worker threads. */
  readonly require: Fn;
  /** The values of the imports that no longer change, in the order of the imports. */
  readonly values: readonly unknown[];
  /** Functions that read the other imports, in the order of the imports. */
  readonly readers: readonly (() => unknown)[];
  readonly setGetters: (getters: Getters) => void;
}

/**
 * Creates a copy of an ES module, and returns a function that runs its statements. That function
 * returns a promise if the module awaits.
 */
export type CompiledModule = (surroundings: Surroundings) => () => unknown;

/** Lets code that a module passes to `eval` or `Function` use the runtime's `import()`. */
const IMPORT_OPTIONS = { importModuleDynamically: vm.constants.USE_MAIN_CONTEXT_DEFAULT_LOADER };

/**
 * Inside `with`, each use of a global is a slow lookup. A module therefore gets its own constants for
 * these globals, which hot loops use and tests do not replace.
 */
const FIXED_GLOBALS: readonly string[] = [
  ...["undefined", "NaN", "Infinity", "isNaN", "isFinite", "parseInt", "parseFloat"],
  ...["Math", "JSON", "Reflect", "Atomics", "Object", "Symbol", "Boolean", "Number", "BigInt"],
  ...["String", "RegExp", "Array", "Map", "Set", "WeakMap", "WeakSet", "ArrayBuffer", "DataView"],
  ...["Uint8Array", "Uint16Array", "Uint32Array", "Int8Array", "Int16Array", "Int32Array"],
  ...["Float32Array", "Float64Array", "BigInt64Array", "BigUint64Array", "Buffer"],
];

export function parseText(text: ModuleText, sourceType: "module" | "commonjs"): ModuleSyntax {
  try {
    return parseModule(text.source, sourceType);
  } catch (cause) {
    throw cannotCopy(text.url, cause);
  }
}

/** Returns a function that takes the parameters of a CommonJS file, and then its `import()`. */
export function compileScript(text: ModuleText, path: string): Fn {
  const hasImport = /\bimport\s*[(/]/.test(text.source);
  const body = hasImport ? parseText(text, "commonjs").body : text.source.replace(/^#!/, "//");
  const parameters = [...COMMONJS_PARAMETERS, LOAD];
  registerSourceMap(text, path);
  // Unlike `node:vm`, `eval` stays in the context whose globals the simulation has patched.
  if (IS_IN_CONTEXT) {
    return (0, eval)(`(function (${parameters}) {${body}\n})\n//# sourceURL=${text.url}`);
  }
  const options = { filename: RUNTIME === "deno" ? text.url : path, ...IMPORT_OPTIONS };
  return vm.compileFunction(body + formatScriptName(text.url), parameters, options) as Fn;
}

/**
 * Compiles an ES module.
 *
 * @param live the imports that the code must read again at each use
 * @param isHoisted whether a copy must declare its variables before its statements run, because a
 * cycle may read them
 */
export function compileModule(
  url: string,
  syntax: ModuleSyntax,
  live: readonly string[],
  isHoisted: boolean,
): CompiledModule {
  const constants = [...syntax.imports.keys()].filter((local) => !live.includes(local));
  const getters = [...new Set(syntax.exports.values())].filter((local) => typeof local === "string")
    .map((local) => `[${JSON.stringify(local)}]: () => ${local}`);
  const exporting = `$$export({ ${getters} });`;
  const setters = live.map((local) => `($$) => ${local} = $$`);
  const fixed = FIXED_GLOBALS.filter((name) => !live.includes(name));
  const scope = live.length === 0
    ? "{"
    : `let ${live}; with ($$scope([${setters}])) { const { ${fixed} } = globalThis;`;
  const hasRequire = RUNTIME === "deno" && !live.includes("require");
  const outerParameters = hasRequire ? "$$scope, require" : "$$scope";
  const wrap = (keywords: string, statements: string): string =>
    `(${outerParameters}) => { ${scope} return ${keywords} (${META}, ${LOAD}, $$export, $$values, $$text) { ` +
    `"use strict"; const [${constants}] = $$values; ${statements} } } }`;
  // An async generator would lose its thread's asynchronous context on some runtimes.
  const keywords = formatFunctionKeywords(syntax.isAsync, isHoisted && !syntax.isAsync);
  const pause = !isHoisted ? "" : syntax.isAsync ? "await " : "yield ";

  let open: Fn;
  let text: string | undefined;
  if (IS_IN_CONTEXT || process.env["NODE_V8_COVERAGE"] && RUNTIME !== "deno") {
    // Coverage counts characters from the start of a script, and only `eval` needs no text before
    // them. A function's head takes the place of the first imports.
    text = isHoisted || syntax.isAsync
      ? prependInPlace(`(${keywords}(){${pause}$$();`, syntax.body) +
        `\n;function $$() { return ${exporting} }})()`
      : `${syntax.body}\n;${exporting}`;
    text += `\n//# sourceURL=${url}`;
    open = (0, eval)(wrap("function", "return eval($$text);"));
  } else {
    // V8 ignores the offset of a renamed script, whose head must therefore share the first line.
    const name = formatScriptName(url);
    const [separator, lineOffset] = name === "" ? ["\n", -1] : ["", 0];
    const code = wrap(keywords, `${pause}${exporting}${separator}${syntax.body}\n`) + name;
    open = vm.runInThisContext(code, { filename: url, lineOffset, ...IMPORT_OPTIONS });
  }

  return ({ meta, load, require, values, readers, setGetters }) => {
    const run = open((setters: Fn[]) => createLiveScope(live, readers, setters), require) as Fn;
    const call = (onGetters: Fn): unknown => run(meta, load, onGetters, values, text);
    if (!isHoisted) return () => call(setGetters);
    return (syntax.isAsync ? hoistAsyncFunction : hoistGenerator)(call, setGetters);
  };
}

/** Runs a module up to its first `yield`, and returns a function that runs the rest. */
function hoistGenerator(call: Fn, setGetters: Fn): () => unknown {
  const steps = call(setGetters) as Generator;
  steps.next();
  return () => steps.next();
}

/** Runs a module up to its first `await`, and returns a function that runs the rest. */
function hoistAsyncFunction(call: Fn, setGetters: Fn): () => unknown {
  let resume: Fn;
  const ended = call((getters: Getters) => {
    setGetters(getters);
    return new Promise((resolve) => resume = resolve);
  });
  return () => {
    resume();
    return ended;
  };
}

function prependInPlace(prefix: string, body: string): string {
  let surplus = prefix.length;
  return prefix + body.replaceAll(FILLER, () => surplus-- > 0 ? "" : FILLER);
}

/**
 * Returns an object for `with` that updates an imported variable just before each use. That keeps
 * live bindings and `ReferenceError`s without any analysis of scopes. The object then declares the
 * name unscopable, because it would otherwise become the `this` of an imported function.
 */
function createLiveScope(
  names: readonly string[],
  readers: Surroundings["readers"],
  setters: readonly Fn[],
): object {
  const unscopables = Object.create(null);
  const scope = Object.create(null, { [Symbol.unscopables]: { value: unscopables } });
  for (const [i, name] of names.entries()) {
    const [read, set] = [readers[i]!, setters[i]!];
    scope[name] = undefined;
    Object.defineProperty(unscopables, name, {
      get() {
        set(read());
        return true;
      },
    });
  }
  return scope;
}
