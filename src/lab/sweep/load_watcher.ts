// Reports which files of a sweep troupe has loaded, on this thread and on those that start later.

import { pathToFileURL } from "node:url";
import { setEnvironmentData } from "node:worker_threads";
import {
  LOAD_COUNTS_KEY,
  type LoadCounts,
  normalizeModuleUrl,
  UNLISTED,
} from "../../actors/runtime/core/load_counts.ts";
import type { SourceFile } from "./source_file.ts";
import { PACKAGE_URL_PARTS, swapLanguage } from "./resolve_import.ts";

/** Sees the loads of a system, policy or actor module, but not a module's own `import()`. */
export class LoadWatcher implements Disposable {
  /** The index of each file in the counts. */
  readonly #indexes: ReadonlyMap<SourceFile, number>;
  readonly #counts: Int32Array;
  /** The counts at the last call of `takeNewLoads()`. */
  readonly #taken: Int32Array;

  constructor(files: ReadonlySet<SourceFile>) {
    this.#indexes = new Map([...files].map((file, i) => [file, UNLISTED + 1 + i]));
    this.#taken = new Int32Array(files.size + 1);
    this.#counts = new Int32Array(new SharedArrayBuffer(this.#taken.byteLength));
    const indexes: Record<string, number> = {};
    for (const [file, index] of this.#indexes) {
      for (const path of [file.path, file.realPath]) {
        indexes[toKey(path)] = index;
        // A TypeScript loader accepts `a.js` for `a.ts`.
        indexes[toKey(swapLanguage(path))] ??= index;
      }
    }
    const table: LoadCounts = { indexes, ignored: PACKAGE_URL_PARTS, counts: this.#counts };
    setEnvironmentData(LOAD_COUNTS_KEY, table);
  }

  /** Whether troupe has loaded a file of the project that is not among the watched files. */
  get hasLoadedUnlistedFile(): boolean {
    return Atomics.load(this.#counts, UNLISTED) > 0;
  }

  hasLoaded(file: SourceFile): boolean {
    return Atomics.load(this.#counts, this.#indexes.get(file)!) > 0;
  }

  /** Returns the modules that a thread has read from the disk since the last call. */
  takeNewLoads(): SourceFile[] {
    const loaded: SourceFile[] = [];
    for (const [file, index] of this.#indexes) {
      const count = Atomics.load(this.#counts, index);
      if (count !== this.#taken[index]) loaded.push(file);
      this.#taken[index] = count;
    }
    return loaded;
  }

  [Symbol.dispose](): void {
    setEnvironmentData(LOAD_COUNTS_KEY, false);
  }
}

function toKey(path: string): string {
  return normalizeModuleUrl(pathToFileURL(path).href);
}
