// Makes `process.exit` in a simulated thread exit only that thread, as it does in a worker thread.

import process from "node:process";
import type { SimulatedEnvironment } from "../../ambient.ts";
import { ENVIRONMENT, type Fn, REAL_CALLER, wrapFunction } from "./patch.ts";

/** A connection that a real call has opened can outlive its world, and then belongs to the test. */
function currentThread(): SimulatedEnvironment | undefined {
  const caller = REAL_CALLER.getStore();
  return ENVIRONMENT.getStore() ?? (caller?.isWorldClosed() ? undefined : caller);
}

function wrapExit(real: Fn): Fn {
  return function (this: unknown, ...args) {
    currentThread()?.exit(Number(args[0] ?? 0));
    return Reflect.apply(real, this, args);
  };
}

/**
 * The process's listeners belong to the test, but can inherit an actor's async context, such as for
 * an unhandled rejection. Leave that context, so that a listener can still exit the process.
 */
function wrapEmit(real: Fn): Fn {
  return function (this: unknown, ...args) {
    const emit = (): unknown => Reflect.apply(real, this, args);
    if (currentThread() === undefined) return emit();
    return REAL_CALLER.run(undefined, () => ENVIRONMENT.run(undefined, emit));
  };
}

/** Call this function before the filter for uncaught errors is installed, which needs the context. */
export function patchExit(): void {
  wrapFunction(process, "exit", wrapExit);
  wrapFunction(Reflect.get(globalThis, "Deno"), "exit", wrapExit);
  wrapFunction(process, "emit", wrapEmit);
}
