// Checks that the code that a sweep runs is the code that it has hashed.

import { pathToFileURL } from "node:url";
import { setEnvironmentData } from "node:worker_threads";
import {
  MODULE_LIST_KEY,
  type ModuleList,
  normalizeModuleUrl,
} from "../../actors/runtime/core/unlisted_loads.ts";
import type { CodeSnapshot } from "./code_snapshot.ts";
import type { Setting } from "./plan.ts";
import { PACKAGE_URL_PARTS, swapLanguage } from "./resolve_import.ts";
import type { SourceFile } from "./source_file.ts";

/**
 * After each run, so many of the files that no thread has read again are compared, in turn. Their
 * edits cannot affect a result yet, but the user should hear of them early.
 */
const SAMPLED_FILES = 16;

/** What the guard knows of one snapshot's files. */
interface Watch extends ReturnType<CodeSnapshot["listCode"]> {
  /** The value of `ModuleList.reads` at the last comparison of all files. */
  readonly reads: number;
  /** The index in `eager` of the next sampled file. */
  next: number;
}

function createSharedCounters(length: number): Int32Array {
  return new Int32Array(new SharedArrayBuffer(length * Int32Array.BYTES_PER_ELEMENT));
}

export class CodeGuard implements Disposable {
  readonly #list: ModuleList;
  readonly #watches = new Map<CodeSnapshot, Watch>();
  readonly #edits = new Map<CodeSnapshot, SourceFile>();

  /** Create the guard before any thread that runs the plan. */
  constructor(plan: readonly Setting[]) {
    const files = new Set(plan.flatMap(({ code }) => code?.files ?? []));
    const keys = new Set([...files].flatMap(listKeys));
    this.#list = {
      listed: new Map([...keys].map((key, index) => [key, index])),
      loaded: createSharedCounters(keys.size),
      reads: createSharedCounters(1),
      ignored: PACKAGE_URL_PARTS,
      unlistedLoads: createSharedCounters(1),
    };
    setEnvironmentData(MODULE_LIST_KEY, this.#list);
  }

  /**
   * Returns a file of the setting's code whose hash differs from that in the plan. It finds every
   * edit that a finished run can have loaded. A script that the code only names does not count.
   */
  findEdit({ code }: Setting): SourceFile | undefined {
    if (code === undefined) return undefined;
    const edited = this.#edits.get(code) ?? this.#listDue(code).find((file) => file.hasChanged());
    if (edited !== undefined) this.#edits.set(code, edited);
    return edited;
  }

  #listDue(code: CodeSnapshot): readonly SourceFile[] {
    const { listed, loaded } = this.#list;
    const reads = Atomics.load(this.#list.reads, 0);
    const watch = this.#watches.get(code);
    if (watch?.reads !== reads) {
      const files = code.listCode((file) =>
        listKeys(file).some((key) => Atomics.load(loaded, listed.get(key)!) === 1)
      );
      this.#watches.set(code, { ...files, reads, next: 0 });
      return [...files.eager, ...files.lazy];
    }
    const sample = watch.eager.slice(watch.next, watch.next += SAMPLED_FILES);
    if (watch.next >= watch.eager.length) watch.next = 0;
    return [...sample, ...watch.lazy];
  }

  /** Whether troupe has loaded a system, policy or actor module that no hash covers. */
  get hasLoadedUnlistedFile(): boolean {
    return Atomics.load(this.#list.unlistedLoads, 0) > 0;
  }

  [Symbol.dispose](): void {
    setEnvironmentData(MODULE_LIST_KEY, false);
  }
}

/** Returns the keys under which a thread can load `file`. A TypeScript loader accepts `a.js` for `a.ts`. */
function listKeys({ path, realPath }: SourceFile): string[] {
  return [path, realPath, swapLanguage(path), swapLanguage(realPath)]
    .map((one) => normalizeModuleUrl(pathToFileURL(one).href));
}
