// Reports the real timers, requests and handles that a simulated actor starts through an API that
// troupe does not patch. The runtime announces them, so a new API needs no entry here.

import asyncHooks from "node:async_hooks";
import { IS_BUN, RUNTIME } from "../../../actors/runtime/core/platform.ts";
import {
  isOwnLocation,
  isUserLocation,
  listLocations,
} from "../../../actors/runtime/core/stack_frames.ts";
import { withStackLimit } from "../../../actors/util/stack_limit.ts";
import type { SimulatedEnvironment } from "../../ambient.ts";
import { ENVIRONMENT } from "./patch.ts";
import { formatCaller, STACK_SEARCH_DEPTH } from "./real_calls.ts";
import { report } from "./unsimulated.ts";

const TIMER_TYPES: readonly string[] = ["Timeout", "Immediate"];
/** These resources read memory, or belong to the whole process. */
const HARMLESS_TYPES: readonly string[] = ["BLOBREADER", "SIGNALWRAP", "TTYWRAP"];
/**
 * Output, the loading of modules, synchronous compression and the timer that expires the cached
 * `Date` header of HTTP responses do not affect a run.
 */
const HARMLESS_FRAME =
  /node:internal\/(console|http:|modules|bootstrap|process\/warning)|zlibBufferSync|syncBufferWrapper/;

const TIMER_REMEDY = "Use the global setTimeout, or import the code that sets the timer with " +
  "fromModule() or world.load().";

/** Deno announces only its timers reliably. */
const REPORTED_TYPES: ReadonlySet<string> = new Set([
  ...TIMER_TYPES,
  ...RUNTIME === "deno" ? [] : Object.keys(asyncHooks.asyncWrapProviders),
]).difference(new Set(HARMLESS_TYPES));

/** The members that the runtime sets on a resource after it has announced it. */
interface Resource {
  readonly ondone?: unknown;
  readonly handle?: { readonly fd?: number };
}

let isObserving = false;

export function observeRealResources(): void {
  if (isObserving || IS_BUN) return;
  isObserving = true;
  // Deno's types lack `trackPromises`, so it cannot be written in the call.
  const options = { init, trackPromises: false };
  asyncHooks.createHook(options).enable();
}

function init(_id: number, type: string, _trigger: number, resource: Resource): void {
  const environment = REPORTED_TYPES.has(type) ? ENVIRONMENT.getStore() : undefined;
  if (environment === undefined) return;
  const trace = { stack: "" };
  withStackLimit(STACK_SEARCH_DEPTH, () => Error.captureStackTrace(trace, init));
  if (TIMER_TYPES.includes(type)) return reportResource(environment, type, trace.stack);
  // The first read of a stack formats it, which costs more than most synchronous jobs.
  queueMicrotask(() => {
    if (isAsynchronous(type, resource)) reportResource(environment, type, trace.stack);
  });
}

function reportResource(environment: SimulatedEnvironment, type: string, stack: string): void {
  if (HARMLESS_FRAME.test(stack)) return;
  const locations = listLocations(stack);
  const caller = locations.findIndex((one) => isUserLocation(one) || isOwnLocation(one));
  const platform = caller === -1 ? locations : locations.slice(0, caller);
  // The stream of a `Blob` reads memory, but takes a turn of the real event loop for each chunk.
  if (type === "Immediate" && platform.some((one) => one.startsWith("node:internal/blob:"))) {
    return void environment.real(() => {});
  }
  // Without a caller, the resource continues the work of an earlier one.
  if (caller === -1 || isOwnLocation(locations[caller]!)) return;
  const at = formatCaller(locations);
  if (TIMER_TYPES.includes(type)) {
    return report(environment, `sets a real timer${at}`, TIMER_REMEDY);
  }
  const [, module] = /^node:(?:internal\/)?([^:]+)/.exec(platform.at(-1) ?? "") ?? [];
  // A native constructor has no frame, so only that of the hook remains.
  const api = module === undefined || module === "async_hooks" ? type : `${module} (${type})`;
  report(environment, `uses ${api}${at}`);
}

/** A synchronous job of `node:crypto` has no callback. A write to stdout or stderr is only output. */
function isAsynchronous(type: string, { ondone, handle }: Resource): boolean {
  return type.endsWith("REQUEST") ? ondone !== undefined : handle?.fd !== 1 && handle?.fd !== 2;
}
