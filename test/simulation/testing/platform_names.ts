// Lists the names that the runtime offers to an actor.

import { builtinModules } from "node:module";
import process from "node:process";

/** Deprecated modules, other names for a module, and the test runner. */
const SKIPPED_MODULE = /^_|^(constants|punycode|sys|assert\/strict|path\/.*|test|test\/reporters)$/;
/** Private members, constants, and the properties of every function. */
const SKIPPED_NAME =
  /^_|^[A-Z\d_]+$|^(arguments|caller|constructor|default|length|name|prototype)$/;

/** Omits the members with a primitive value, which can start nothing. */
function listMembers(object: object): string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(object))
    .filter(([name, { get, value }]) =>
      !SKIPPED_NAME.test(name) && (get || Object(value) === value)
    )
    .map(([name]) => name);
}

/** Returns the names by module or by global object. */
export function listPlatformNames(): Record<string, string[]> {
  const { AbortSignal, Atomics, Deno, Math, Temporal, WebAssembly, navigator } = Object(globalThis);
  const modules = builtinModules.map((name) => name.replace(/^node:/, ""))
    .filter((name) => !SKIPPED_MODULE.test(name));
  const owners = {
    ...Object.fromEntries(modules.map((name) => [name, process.getBuiltinModule(`node:${name}`)])),
    ...{ globalThis, AbortSignal, Atomics, Math, WebAssembly, ...Deno && { Deno } },
    "Temporal.Now": Temporal.Now,
    navigator: Object.getPrototypeOf(navigator),
    performance: Object.getPrototypeOf(performance),
  };
  return Object.fromEntries(
    Object.entries<object>(owners).map(([owner, object]) => [owner, listMembers(object)]),
  );
}
