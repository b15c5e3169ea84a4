// Lets a sweep see which modules troupe reads from the disk, on any thread.

import { threadData } from "./platform.ts";

/** The key under which threads inherit the {@linkcode LoadCounts}. */
export const LOAD_COUNTS_KEY = "troupe.loads";

/** The index that counts all modules that are neither listed nor ignored. */
export const UNLISTED = 0;

export interface LoadCounts {
  /** The index in `counts` of each listed module, by its {@linkcode normalizeModuleUrl} key. */
  readonly indexes: Readonly<Record<string, number>>;
  /** Parts of the keys of the unlisted modules that are not counted. */
  readonly ignored: readonly string[];
  /** Shared memory. A count increases when a thread starts to load a module, and when it is done. */
  readonly counts: Int32Array;
}

/** Removes the differences between two URLs of one file: the query and the percent-encoding. */
export function normalizeModuleUrl(url: string): string {
  return unescape(url.replace(/[?#].*/, ""));
}

/** Calls `load`, which reads the module at `url` and its static imports, and counts that. */
export async function countLoad<T>(url: string, load: () => Promise<T>): Promise<T> {
  increment(url);
  try {
    return await load();
  } finally {
    increment(url);
  }
}

function increment(url: string): void {
  const table = threadData(LOAD_COUNTS_KEY) as LoadCounts | false | undefined;
  if (!table || !url.startsWith("file:")) return;
  const key = normalizeModuleUrl(url);
  const index = table.indexes[key];
  if (index === undefined && table.ignored.some((part) => key.includes(part))) return;
  Atomics.add(table.counts, index ?? UNLISTED, 1);
}
