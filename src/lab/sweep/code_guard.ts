// Checks that the code that a sweep runs is the code that it has hashed.

import { pathToFileURL } from "node:url";
import { setEnvironmentData } from "node:worker_threads";
import {
  MODULE_LIST_KEY,
  type ModuleList,
  normalizeModuleUrl,
} from "../../actors/runtime/core/unlisted_loads.ts";
import type { Setting } from "./plan.ts";
import { PACKAGE_URL_PARTS, swapLanguage } from "./resolve_import.ts";
import type { SourceFile } from "./source_file.ts";

export class CodeGuard implements Disposable {
  readonly #unlistedLoads = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

  /** Create the guard before any thread that runs the plan. */
  constructor(plan: readonly Setting[]) {
    const files = new Set(plan.flatMap(({ code }) => code?.files ?? []));
    // A TypeScript loader accepts `a.js` for `a.ts`.
    const paths = [...files].flatMap(({ path, realPath }) => [path, realPath])
      .flatMap((path) => [path, swapLanguage(path)]);
    const list: ModuleList = {
      listed: new Set(paths.map((path) => normalizeModuleUrl(pathToFileURL(path).href))),
      ignored: PACKAGE_URL_PARTS,
      unlistedLoads: this.#unlistedLoads,
    };
    setEnvironmentData(MODULE_LIST_KEY, list);
  }

  /** Returns a file of the setting's code whose hash differs from that in the plan. */
  findEdit({ code }: Setting): SourceFile | undefined {
    return code?.files.find((file) => file.hasChanged());
  }

  /** Whether troupe has loaded a system, policy or actor module that no hash covers. */
  get hasLoadedUnlistedFile(): boolean {
    return Atomics.load(this.#unlistedLoads, 0) > 0;
  }

  [Symbol.dispose](): void {
    setEnvironmentData(MODULE_LIST_KEY, false);
  }
}
