// Stops a sweep before it saves a result that may stem from edited code.

import type { RunWorker } from "../run/run_worker.ts";
import type { SweepListener } from "./options.ts";
import type { Setting } from "./plan.ts";

export class CodeGuard {
  readonly #listener: SweepListener;
  readonly #controller = new AbortController();
  /** The paths of the modules that each worker imported while they were unchanged. */
  readonly #imported = new Map<RunWorker, Set<string>>();
  /** Aborted when the sweep must stop. */
  readonly signal: AbortSignal = this.#controller.signal;

  constructor(listener: SweepListener) {
    this.#listener = listener;
  }

  /**
   * Call this method after each run, with its worker.
   *
   * @throws the reason of `signal` if the run may have loaded a changed file
   */
  check({ code, mode, program }: Setting, worker: RunWorker | undefined): void {
    if (code === undefined) return;
    const changed = code.findChangedFile();
    if (changed === undefined) {
      if (worker) this.#imported.set(worker, new Set(this.#imported.get(worker)).add(code.path));
      return;
    }
    // A thread loads a module and its static imports once, and the current thread did so for the
    // plan. A live run loads its policy or system on new threads.
    const usesNewThreads = mode === "live" && program === undefined;
    const wasImported = worker ? this.#imported.get(worker)?.has(code.path) : !usesNewThreads;
    const suspect = wasImported ? code.findChangedLazyFile() : changed;
    const ranOldCode = suspect === undefined;
    if (!this.signal.aborted) this.#listener.onCodeChange(suspect ?? changed, !ranOldCode);
    if (ranOldCode) return;
    this.#controller.abort();
    this.signal.throwIfAborted();
  }
}
