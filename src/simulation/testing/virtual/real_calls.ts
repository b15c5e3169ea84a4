// Finds the source line of a call that leaves the simulation, and reports the real timers that
// outlive a `ctx.real` callback.

import { unescape } from "node:querystring";
import timers from "node:timers";
import timersPromises from "node:timers/promises";
import { isUserLocation, listLocations } from "../../../actors/runtime/core/stack_frames.ts";
import type { SimulatedEnvironment } from "../../ambient.ts";
import { withStackLimit } from "../../../actors/util/stack_limit.ts";
import { type Fn, onBehalfOf, REAL_CALLER } from "./patch.ts";

/** Number of stack frames to search for the caller's position in user code. */
export const STACK_SEARCH_DEPTH = 50;
const RUNTIME_FRAME = /(?:\(|at )(?:node|ext):|<anonymous>\)|\(native\)/;
/** Matches a path inside an installed package. */
export const LIBRARY_PATH: RegExp = /[\\/](?:node_modules|deno[\\/]npm)[\\/]/;
/** Matches the stack frames of `promisify` wrappers, which only forward a call. */
const PROMISIFY_FRAME = /internal\/util[.:]|new Promise /;

/**
 * Returns whether the runtime itself called `callee`, and the nearest position in user code, such
 * as ` at /src/shop.js:12`.
 */
export function findCaller(callee: Fn): { isRuntime: boolean; at: string } {
  const trace = { stack: "" };
  withStackLimit(STACK_SEARCH_DEPTH, () => Error.captureStackTrace(trace, callee));
  // Skip the header line and the frame of the wrapper that called `callee`.
  const frames = trace.stack.split("\n").slice(2)
    .filter((frame) => !PROMISIFY_FRAME.test(frame));
  const at = formatCaller(listLocations(frames.join("\n")));
  return { isRuntime: RUNTIME_FRAME.test(frames[0] ?? ""), at };
}

/** Formats the first of `locations` in the user's own code, or else in a library. */
export function formatCaller(locations: readonly string[]): string {
  const callers = locations.filter(isUserLocation);
  const location = callers.find((one) => !LIBRARY_PATH.test(one)) ?? callers[0] ?? "";
  const [, scheme, line] = /^(file:\/\/)?(.+:\d+):\d+$/.exec(location) ?? [];
  return line === undefined ? "" : ` at ${scheme ? unescape(line) : line}`;
}

/** Node.js and Deno set `_destroyed` on a timer that has fired or was cleared. */
type RealTimer = { _destroyed?: boolean };

/** The timers that each simulated thread's running real calls have set, with their source lines. */
const realTimers = new WeakMap<SimulatedEnvironment, Map<RealTimer, string>>();

/** Wraps the platform's timer functions, to record the timers that real calls set. */
export function observeRealTimers(): void {
  for (const target of [globalThis, timers]) {
    for (const name of ["setTimeout", "setInterval"]) observeTimer(target, name, (timer) => timer);
  }
  observeTimer(timersPromises, "setTimeout", (sleep) => {
    const timer: RealTimer = {};
    const end = (): boolean => timer._destroyed = true;
    (sleep as Promise<unknown>).then(end, end);
    return timer;
  });
}

function observeTimer(target: object, name: string, timerOf: (result: object) => RealTimer): void {
  function apply(real: Fn, self: unknown, args: unknown[]): object {
    const result = Reflect.apply(real, self, args) as object;
    const pending = realTimers.get(REAL_CALLER.getStore()!);
    const caller = pending && findCaller(apply);
    if (caller?.isRuntime === false) pending!.set(timerOf(result), `${name}${caller.at}`);
    return result;
  }
  Reflect.set(target, name, new Proxy(Reflect.get(target, name), { apply }));
}

/** Runs `work` on the real platform, and reports the timers that are pending when it ends. */
export async function runRealCall<T>(
  caller: SimulatedEnvironment,
  work: () => T | PromiseLike<T>,
): Promise<T> {
  const pending = new Map<RealTimer, string>();
  realTimers.set(caller, pending);
  try {
    // A lazy query starts when it is awaited, which must happen on the real platform too.
    return await onBehalfOf(caller, async () => await work());
  } finally {
    realTimers.delete(caller);
    for (const [{ _destroyed: isOver }, use] of pending) {
      if (isOver) continue;
      caller.unsimulated(
        `sets a timer that outlives ctx.real(): ${use}. The timer does not follow virtual time, ` +
          "so its callback is not tested. Set it outside ctx.real().",
      );
    }
  }
}
