// Lets a sweep see whether any thread loads a module that the sweep has not hashed.

import { threadData } from "./platform.ts";

/** The key under which threads inherit the {@linkcode ModuleList}. */
export const MODULE_LIST_KEY = "troupe.modules";

export interface ModuleList {
  /** The {@linkcode normalizeModuleUrl} keys of the listed modules. */
  readonly listed: ReadonlySet<string>;
  /** Parts of the keys of the modules that need not be listed. */
  readonly ignored: readonly string[];
  /** One element in shared memory, which counts the loads of all other modules. */
  readonly unlistedLoads: Int32Array;
}

/** Removes the differences between two URLs of one file: the query and the percent-encoding. */
export function normalizeModuleUrl(url: string): string {
  return unescape(url.replace(/[?#].*/, ""));
}

/** Call this function before reading the module at `url`. */
export function noteLoad(url: string): void {
  const list = threadData(MODULE_LIST_KEY) as ModuleList | false | undefined;
  if (!list || !url.startsWith("file:")) return;
  const key = normalizeModuleUrl(url);
  if (list.listed.has(key) || list.ignored.some((part) => key.includes(part))) return;
  Atomics.add(list.unlistedLoads, 0, 1);
}
