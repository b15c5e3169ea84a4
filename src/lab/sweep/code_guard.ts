// Stops a sweep before it saves a result that may stem from edited code.

import type { RunWorker } from "../run/run_worker.ts";
import type { SweepListener } from "./options.ts";
import { canUseWorkers, type Setting } from "./plan.ts";

export class CodeGuard {
  readonly #listener: SweepListener;
  readonly #controller = new AbortController();
  /** The modules that each worker imported while they were unchanged, by path and hash. */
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
  check(setting: Setting, worker: RunWorker | undefined): void {
    const { code, schedule } = setting;
    if (code === undefined) return;
    const key = `${code.path} ${code.hash}`;
    const changed = code.findChangedFile();
    if (changed === undefined) {
      if (worker) {
        this.#imported.set(worker, (this.#imported.get(worker) ?? new Set<string>()).add(key));
      }
      return;
    }
    // A thread that simulates imports a policy once, and the current thread did so for the plan. Live
    // runs, systems and programs can load a module at any time.
    const importsOnce = canUseWorkers(setting) && schedule.system === undefined;
    const ranOldCode = importsOnce && (!worker || this.#imported.get(worker)?.has(key));
    if (!this.signal.aborted) this.#listener.onCodeChange(changed, !ranOldCode);
    if (ranOldCode) return;
    this.#controller.abort();
    this.signal.throwIfAborted();
  }
}
