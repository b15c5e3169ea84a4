// Reports the calls with which a simulated actor leaves the simulation.

import type { SimulatedEnvironment } from "../../ambient.ts";
import { isEvaluatingModule } from "./modules/table.ts";
import { onBehalfOf, patchClass, patchEach, type VirtualImplementation } from "./patch.ts";
import { findCaller, LIBRARY_PATH } from "./real_calls.ts";

/** The functions that only read the file or folder that their first argument names. */
const SYNCHRONOUS_READ = /\.(read(Text)?File|read[dD]ir|exists|access|l?stat|real[pP]ath)Sync$/;

/** @param use what the actor does, such as `uses fs.open at /src/shop.js:12` */
export function report(
  environment: SimulatedEnvironment,
  use: string,
  remedy: string = "Wrap the call in ctx.real(() => ...).",
): void {
  const forModules = isEvaluatingModule(environment)
    ? " If a module needs it at its top level, set freshModules: false."
    : "";
  environment.unsimulated(
    `${use}, which is not simulated, so runs may not be reproducible. ${remedy}${forModules}`,
  );
}

/** Output does not affect a run, and the files of an installed package are like its source. */
function isHarmless(apiName: string, first: unknown): boolean {
  if (/^fs\.(write|writev|fsync)(Sync)?$/.test(apiName)) return first === 1 || first === 2;
  const isPath = typeof first === "string" || first instanceof URL;
  return SYNCHRONOUS_READ.test(apiName) && isPath && LIBRARY_PATH.test(String(first));
}

/**
 * Returns a replacement for a platform function that cannot be simulated. The replacement reports
 * each call from an actor, with the caller's source position, and then runs the real function.
 *
 * @param apiName the function's name in the report, such as `fs.open`
 * @param ignoresRuntimeCalls whether to ignore calls that the runtime makes itself, for example to load a module
 */
function reportUnsimulated(apiName: string, ignoresRuntimeCalls: boolean): VirtualImplementation {
  const virtual: VirtualImplementation = ({ environment, real }, first) => {
    if (isHarmless(apiName, first)) return real();
    const { isRuntime, at } = findCaller(virtual);
    if (ignoresRuntimeCalls && isRuntime) return real();
    report(environment, `uses ${apiName}${at}`);
    // Run outside the simulation, so that the function's own timers and randomness are real too.
    return ignoresRuntimeCalls ? onBehalfOf(environment, real) : real();
  };
  return virtual;
}

/** Reports the calls of the functions `names`, unless they are already patched. */
export function reportCalls(
  target: object | undefined,
  prefix: string,
  names: readonly string[],
  ignoresRuntimeCalls: boolean = true,
): void {
  for (const name of names) {
    patchEach(target, [name], reportUnsimulated(`${prefix}${name}`, ignoresRuntimeCalls));
  }
}

/** Reports the constructions of the classes `names`. */
export function reportClasses(target: object, prefix: string, names: readonly string[]): void {
  for (const name of names) patchClass(target, name, reportUnsimulated(`${prefix}${name}`, true));
}
