// Decides what an edit of the code means for a sweep that is running.

import { basename } from "node:path";
import type { CodeSnapshot } from "./code_snapshot.ts";
import { LoadWatcher } from "./load_watcher.ts";
import type { SweepListener } from "./options.ts";
import type { Setting } from "./plan.ts";
import type { SourceFile } from "./source_file.ts";

/** How often the runs of a long setting check the files that troupe has not loaded. */
const CHECK_INTERVAL_MS = 1_000;

/**
 * Only a file that troupe has seen loaded can stop a sweep. If the code may have read a changed
 * file without troupe's loader, the sweep continues, but its results are not reusable.
 */
export class CodeGuard implements Disposable {
  readonly #listener: SweepListener;
  readonly #snapshots: readonly CodeSnapshot[];
  readonly #loads: LoadWatcher;
  /** The changed files that a run may have read. A thread can keep them after they are restored. */
  readonly #suspects = new Set<SourceFile>();
  /** The suspects that the code imports. The other suspects may be outputs. */
  readonly #editedImports = new Set<SourceFile>();
  #hasLoadedEdit = false;
  #lastCheckAt = performance.now();

  /** Create the guard before any thread that runs the plan. */
  constructor(plan: readonly Setting[], listener: SweepListener) {
    this.#listener = listener;
    const snapshots = plan.flatMap(({ code }) => code ?? []);
    this.#snapshots = [...new Map(snapshots.map((code) => [code.path + code.hash, code])).values()];
    this.#loads = new LoadWatcher(new Set(snapshots.flatMap(({ files }) => files)));
  }

  /** Returns whether a thread has loaded an edited file. Call this method after each run. */
  checkRun({ code }: Setting): boolean {
    this.#hasLoadedEdit ||= this.#checkNewLoads();
    if (this.#hasLoadedEdit) return true;
    if (code !== undefined && performance.now() - this.#lastCheckAt >= CHECK_INTERVAL_MS) {
      this.#checkUnseenFiles(code);
      this.#warnOfEdit(code);
      this.#lastCheckAt = performance.now();
    }
    return false;
  }

  /** Call this method after the last run of a setting. */
  checkSetting({ code }: Setting): void {
    if (code !== undefined) this.#checkUnseenFiles(code);
  }

  /** Warns of the edits that no run has loaded. Call this method after the last setting. */
  checkSweep(): void {
    if (this.#hasLoadedEdit) return;
    for (const code of this.#snapshots) this.#warnOfEdit(code);
  }

  /** Returns why the results so far may not belong to the hash of the setting's code. */
  findDoubt({ code }: Setting): string | undefined {
    if (code === undefined) return undefined;
    const suspect = this.#findSuspect(code);
    if (suspect !== undefined) return `${basename(suspect.path)} changed during the sweep`;
    if (!this.#loads.hasLoadedUnlistedFile) return undefined;
    return "the sweep loaded a module whose path is not in the code";
  }

  /** Returns whether the runs so far may have imported an edited file without troupe's loader. */
  hasEditedImport({ code }: Setting): boolean {
    return code?.files.some((file) => this.#editedImports.has(file)) ?? false;
  }

  /** Returns whether one of the modules that were loaded since the last check has changed. */
  #checkNewLoads(): boolean {
    const loaded = this.#loads.takeNewLoads();
    if (loaded.length === 0) return false;
    for (const code of this.#snapshots) {
      const edited = findChanged(code.withImports(loaded, "certain"));
      if (edited !== undefined) {
        this.#listener.onCodeChange(edited.path, "loaded");
        return true;
      }
    }
    for (const code of this.#snapshots) this.#checkImports(code, loaded);
    return false;
  }

  /** A named script that troupe has not loaded may be an output, a subprocess or data. */
  #checkUnseenFiles(code: CodeSnapshot): void {
    const scripts = code.list("named").filter((file) => !this.#loads.hasLoaded(file));
    this.#checkImports(code, code.list("dynamic"));
    this.#suspectChanges(code, scripts);
  }

  #checkImports(code: CodeSnapshot, modules: readonly SourceFile[]): void {
    const edited = findChanged(code.withImports(modules, "declared"));
    if (edited === undefined) return this.#suspectChanges(code, modules);
    this.#suspects.add(edited);
    this.#editedImports.add(edited);
    this.#listener.onCodeChange(edited.path, "importable");
  }

  #suspectChanges(code: CodeSnapshot, modules: readonly SourceFile[]): void {
    if (this.#findSuspect(code) !== undefined) return;
    const changed = findChanged(code.withImports(modules, "possible"));
    if (changed === undefined) return;
    this.#suspects.add(changed);
    this.#listener.onCodeChange(changed.path, "unknown");
  }

  #findSuspect({ files }: CodeSnapshot): SourceFile | undefined {
    return files.find((file) => this.#suspects.has(file));
  }

  #warnOfEdit(code: CodeSnapshot): void {
    if (this.#findSuspect(code) !== undefined) return;
    const changed = findChanged(code.files);
    if (changed === undefined) return;
    // An unlisted module may have imported the file on a new thread.
    const use = this.#loads.hasLoadedUnlistedFile ? "unknown" : "not loaded";
    this.#listener.onCodeChange(changed.path, use);
  }

  [Symbol.dispose](): void {
    this.#loads[Symbol.dispose]();
  }
}

function findChanged(files: readonly SourceFile[]): SourceFile | undefined {
  return files.find((file) => file.hasChanged());
}
