// Calls the checks that a user's module exports, once or until they pass.

import type { CheckResult } from "../core/results/run_result.ts";
import { getPlatformHooks } from "../../simulation/ambient.ts";
import { HistoryObserver } from "../../simulation/search/coverage.ts";
import type { Experiment } from "../core/experiment.ts";
import type { PlannedCheck } from "../core/schedule/schedule.ts";
import type { SystemModule, SystemRun } from "./api.ts";
import { resultFromError, resultFromReturnValue } from "./checks.ts";
import type { TracedHistory } from "./traced_history.ts";
import type { SystemSubject } from "./system_subject.ts";

/** How often the run checks for recovery, and retries each `eventually` check. */
export const POLL_INTERVAL_MS = 50;

/** The time that one call of a module's check may take. */
const CHECK_TIMEOUT_MS = 60_000;

export class ModuleChecks {
  readonly #run: Experiment;
  readonly #subject: SystemSubject;
  readonly #module: SystemModule;
  readonly #context: SystemRun;
  readonly #history: TracedHistory;

  constructor(
    run: Experiment,
    subject: SystemSubject,
    module: SystemModule,
    context: SystemRun,
    history: TracedHistory,
  ) {
    this.#run = run;
    this.#subject = subject;
    this.#module = module;
    this.#context = context;
    this.#history = history;
  }

  /** Repeats a check until it passes or `limit` milliseconds have passed since `from`. */
  async poll({ check }: PlannedCheck, from: number, limit: number): Promise<CheckResult> {
    for (;;) {
      const measured = this.#run.now() - from;
      const result = await this.evaluate(check);
      if (result.verdict === "pass") {
        const message = `passed ${Math.round(measured)} ms after all faults were undone`;
        return { ...result, message, measured, limit };
      }
      if (result.verdict === "inconclusive") return result;
      if (this.#run.now() >= from + limit) {
        return { ...result, message: `still failing after ${limit} ms: ${result.message}`, limit };
      }
      await this.pauseUntil(from + limit);
    }
  }

  /** Calls the module's check once, and converts its return value, error or timeout to a result. */
  async evaluate(check: string): Promise<CheckResult> {
    if (this.#subject.isHalted) return haltedResult(check);
    const { checks = {} } = this.#module;
    if (!Object.hasOwn(checks, check)) {
      return { check, verdict: "inconclusive", message: "the module does not export this check" };
    }
    const observer = new HistoryObserver();
    const call = async (): Promise<unknown> => await checks[check]!(this.#context);
    const result = this.#subject.host.enter(() => getPlatformHooks()!.observing(observer, call))
      .then(
        (value) => resultFromReturnValue(check, value, observer),
        (error) => resultFromError(check, error, this.#history),
      );
    let timer: Disposable | undefined;
    const late = new Promise<CheckResult>((resolve) => {
      const message = `the check did not return within ${CHECK_TIMEOUT_MS} ms`;
      const deadline = this.#run.now() + CHECK_TIMEOUT_MS;
      timer = this.#run.at(deadline, () => resolve({ check, verdict: "fail", message }));
    });
    try {
      return await this.#unlessHalted(Promise.race([result, late])) ?? haltedResult(check);
    } finally {
      timer?.[Symbol.dispose]();
    }
  }

  /**
   * Awaits `work`, but resolves early if the run has halted. A simulation's clock stops at
   * shutdown, so a longer wait would never finish.
   */
  #unlessHalted<T>(work: Promise<T>): Promise<T | void> {
    return Promise.race([work, this.#subject.halted]);
  }

  /** Waits for one poll interval, but not past `deadline` or the system's shutdown. */
  pauseUntil(deadline: number): Promise<void> {
    const run = this.#run;
    return this.#unlessHalted(run.until(Math.min(deadline, run.now() + POLL_INTERVAL_MS)));
  }
}

/** The result of a check that could not finish because the system shut down. */
export function haltedResult(check: string): CheckResult {
  return { check, verdict: "inconclusive", message: "the system shut down during the run" };
}
