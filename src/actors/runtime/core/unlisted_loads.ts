// Lets a sweep see which modules its threads load, including those that it has not hashed.

import { threadData } from "./platform.ts";

/** The key under which threads inherit the {@linkcode ModuleList}. */
export const MODULE_LIST_KEY = "troupe.modules";

export interface ModuleList {
  /** The {@linkcode normalizeModuleUrl} keys of the listed modules, with their indexes in `loaded`. */
  readonly listed: ReadonlyMap<string, number>;
  /** In shared memory, 1 for each listed module that a thread has loaded. */
  readonly loaded: Int32Array;
  /** One element in shared memory, which rises when a thread may have read a listed file. */
  readonly reads: Int32Array;
  /** Parts of the keys of the modules that need not be listed. */
  readonly ignored: readonly string[];
  /** One element in shared memory, which counts the loads of all other modules. */
  readonly unlistedLoads: Int32Array;
}

/** Removes the differences between two URLs of one file: the query and the percent-encoding. */
export function normalizeModuleUrl(url: string): string {
  return unescape(url.replace(/[?#].*/, ""));
}

/** The URLs that this thread has loaded, and therefore does not read again. */
const loadedUrls = new Set<string>();

/** Call this function before reading the module at `url`, and dispose of the result afterwards. */
export function noteLoad(url: string): Disposable | undefined {
  const list = threadData(MODULE_LIST_KEY) as ModuleList | false | undefined;
  if (!list || !url.startsWith("file:")) return undefined;
  const key = normalizeModuleUrl(url);
  const index = list.listed.get(key);
  if (index === undefined) {
    if (!list.ignored.some((part) => key.includes(part))) Atomics.add(list.unlistedLoads, 0, 1);
  } else if (Atomics.exchange(list.loaded, index, 1) === 0) Atomics.add(list.reads, 0, 1);
  if (loadedUrls.has(url)) return undefined;
  return {
    [Symbol.dispose](): void {
      loadedUrls.add(url);
      Atomics.add(list.reads, 0, 1);
    },
  };
}
