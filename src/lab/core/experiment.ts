// The scenario runner: keeps the run's clock, fires the faults of a schedule and builds the result.

import { unlessAborted } from "../../actors/clock.ts";
import type { SystemEvent } from "../../actors/mod.ts";
import type { FaultVerb } from "../../p2p/cluster/mod.ts";
import { concludeChecks } from "./checks/verdict.ts";
import type { CheckResult, RunResult } from "./results/run_result.ts";
import type { PlannedFault, Schedule, Trigger } from "./schedule/schedule.ts";
import { armTrigger, type TriggerCallback } from "./triggers.ts";
import { randomForFiring } from "./randomness.ts";
import { FaultRunner } from "./faults/fault_runner.ts";
import { findOutcomeNotes } from "./notes/outcome_notes.ts";
import { RunNotes } from "./notes/run_notes.ts";
import type { Recorder } from "./recorder.ts";
import { RefusedFaultError, type RunOptions } from "./run_options.ts";
import { RunStatus } from "./run_status.ts";
import type { RunEnd } from "./samples.ts";
import type { Findings, Subject } from "./subject.ts";

/** Options for starting an {@linkcode Experiment}. */
export interface ExperimentOptions extends RunOptions {
  /** The seed that determines all random choices. */
  readonly seed: string;
}

/** One run against a system under test. The run's clock starts when the system is ready. */
export class Experiment<S extends Subject = Subject> implements AsyncDisposable {
  /** The system under test. */
  readonly subject: S;
  /** Injects and undoes faults. */
  readonly faults: FaultRunner;
  /** Records the event trace. */
  readonly recorder: Recorder;
  /** The start of the run on the clock of the system under test, in whole milliseconds. */
  readonly start: number;
  /** Collects the notes for the summary. */
  readonly notes: RunNotes = new RunNotes();
  /** The times at which each peer or named actor has started during the run. */
  readonly #starts = new Map<string, number[]>();
  readonly #options: ExperimentOptions;
  /**
   * Mirrors the caller's abort signal. Waits listen on this controller instead, so that unfinished
   * waits leave no listeners on the caller's signal after the run.
   */
  readonly #aborted = new AbortController();
  readonly #onAbort = (): void => this.#aborted.abort(this.#options.signal?.reason);
  #undone: readonly string[] = [];
  #healedAt: number | undefined;
  #endedAt: number | undefined;
  #hasTimers = true;

  /** Starts the run's clock after `delay` milliseconds. Disposes of `subject` if that fails. */
  static async begin<S extends Subject>(
    subject: S,
    recorder: Recorder,
    options: ExperimentOptions,
    delay: number = 0,
  ): Promise<Experiment<S>> {
    try {
      const { time } = subject;
      const start = Math.ceil(time.now() + delay);
      const begun = new Promise<void>((resolve) => void time.at(start, resolve));
      await time.wait("the start of the run", unlessAborted(begun, options.signal));
      recorder.startAt(start);
      RunStatus.current()?.noteStarted(start);
      return new Experiment(subject, recorder, options, start);
    } catch (error) {
      await subject[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(subject: S, recorder: Recorder, options: ExperimentOptions, start: number) {
    this.subject = subject;
    this.recorder = recorder;
    this.start = start;
    this.#options = options;
    const { seed, signal } = options;
    signal?.addEventListener("abort", this.#onAbort, { once: true });
    if (signal?.aborted) this.#onAbort();
    this.faults = new FaultRunner({
      injector: subject,
      recorder,
      seed,
      onNote: ({ planned, verb }, note) => this.notes.add(planned, verb, note),
      now: () => this.now(),
      at: (time, fn) => this.at(time, fn),
    });
    recorder.subscribe((event) => this.#observe(event));
    subject.attach(this);
  }

  #observe(event: SystemEvent): void {
    this.faults.observe(event);
    const { kind, at, data } = event;
    if (kind !== "peer.up" && kind !== "actor.started") return;
    const name = data[kind === "peer.up" ? "peer" : "actor"];
    if (typeof name !== "string") return;
    if (!this.#starts.has(name)) this.#starts.set(name, []);
    this.#starts.get(name)!.push(at - this.start);
  }

  /** IDs of the faults that were still active at the end of the run. */
  get undone(): readonly string[] {
    return this.#undone;
  }

  /** Ends the measured time, so that the evaluation does not count towards the run's duration. */
  end(): RunEnd {
    this.#endedAt ??= this.now();
    return { at: this.#endedAt, healedAt: this.#healedAt };
  }

  /** Returns the milliseconds since the start of the run. */
  now(): number {
    return this.subject.time.now() - this.start;
  }

  /** Drops all pending timers, so that no fault begins or ends after a run that was cut short. */
  cancelTimers(): void {
    this.#hasTimers = false;
  }

  /** Calls `fn` at `time`, given in milliseconds since the start of the run. */
  at(time: number, fn: () => void): Disposable {
    return this.subject.time.at(this.start + time, () => void (this.#hasTimers && fn()));
  }

  /**
   * Resolves at `time`, in milliseconds since the start of the run. Rejects if the run is aborted.
   */
  until(time: number): Promise<void> {
    const { signal } = this.#aborted;
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        timer[Symbol.dispose]();
        reject(signal.reason);
      };
      const timer = this.at(time, () => {
        signal.removeEventListener("abort", abort);
        resolve();
      });
      signal.addEventListener("abort", abort, { once: true });
      if (signal.aborted) abort();
    });
  }

  /**
   * Refuses to run `faults` if the current mode (simulated or live) does not support all of them.
   *
   * @throws RefusedFaultError, which lists the unsupported faults.
   */
  refuse(faults: readonly PlannedFault[]): void {
    const refusals = faults.flatMap(({ id, verb, with: details }) => {
      const mix = details?.["mix"] as readonly { readonly verb: string }[] | undefined;
      const verbs = verb === "nemesis" ? mix?.map((entry) => entry.verb) ?? [] : [verb];
      return verbs.flatMap((each) => {
        const why = each === "undo" ? undefined : this.subject.refusal(each as FaultVerb);
        return why === undefined ? [] : [{ id, verb: each, why }];
      });
    });
    if (refusals.length > 0) throw new RefusedFaultError(this.#options.mode, refusals);
  }

  /** Runs the faults and workload of `schedule`, and evaluates its checks. */
  async play(schedule: Schedule): Promise<Findings> {
    this.refuse(schedule.faults);
    return await this.subject.time.wait("the end of the scenario", this.#play(schedule));
  }

  /** Runs until the schedule ends or the system halts, and then evaluates the checks. */
  async #play(schedule: Schedule): Promise<Findings> {
    const { subject } = this;
    // A simulated system fires the faults that wait for a moment.
    const timed = schedule.faults.filter(({ moment }) => !moment || this.#options.mode === "live");
    const armed = [
      ...timed.map((fault) => this.#armFault(fault, schedule.until)),
      subject.startWork(schedule),
    ];
    try {
      const end = this.until(schedule.until);
      await (subject.halted === undefined ? end : Promise.race([end, subject.halted]));
    } finally {
      for (const trigger of armed) trigger[Symbol.dispose]();
    }
    return await subject.finish(schedule);
  }

  /** Undoes the faults that are still active at the end of the run. */
  async heal(): Promise<void> {
    const now = this.now();
    this.#undone = await this.faults.undoAll();
    if (this.#undone.length > 0) this.#healedAt = now;
  }

  /**
   * Calls `fire` each time `trigger` is due, up to the time `until`. `id` is the ID of the fault or
   * workload action that owns the trigger. It seeds the trigger's random delays.
   */
  arm(id: string, trigger: Trigger, until: number, fire: TriggerCallback): Disposable {
    return armTrigger(trigger, {
      now: () => this.now(),
      at: (time, fn) => this.at(time, fn),
      subscribe: (fn: (event: SystemEvent) => void) => this.recorder.subscribe(fn),
      random: (count) => randomForFiring(this.#options.seed, id, count),
      until,
    }, fire);
  }

  /** A schedule entry of the kind `undo` injects nothing, and ends other faults instead. */
  #armFault(fault: PlannedFault, until: number): Disposable {
    return this.arm(fault.id, fault.when, until, (count, event) => {
      if (fault.verb !== "undo") return void this.faults.fire(fault, count, event);
      const ids = fault.with?.["faults"] as readonly string[] | undefined;
      for (const id of ids ?? this.faults.fired.map((fired) => fired.id)) {
        void this.faults.undo(id);
      }
    });
  }

  /**
   * Returns the result of the finished run.
   *
   * @param realStartTime the real time at which the run started
   * @param programChecks results of the assertions that a scenario program made during the run
   */
  toResult(
    schedule: Schedule,
    { checks, stats, idleFaults, isCutShort, findFaultNotes, findNotes }: Findings,
    realStartTime: number,
    programChecks: readonly CheckResult[] = [],
  ): RunResult {
    const { seed, mode } = this.#options;
    const { fired } = this.faults;
    const due = isCutShort ? { ...schedule, faults: [] } : schedule;
    const result: RunResult = {
      v: 1,
      name: schedule.name,
      seed,
      mode,
      ...concludeChecks([...programChecks, ...checks], due, fired, idleFaults),
      fired,
      stats,
      undone: this.#undone,
      ...(this.#healedAt !== undefined && { healedAt: this.#healedAt }),
      ms: this.end().at,
      tookMs: performance.now() - realStartTime,
    };
    for (const fault of fired.filter(({ failed }) => failed === undefined)) {
      const found = [
        ...findOutcomeNotes(fault, { result, starts: this.#starts }),
        ...findFaultNotes?.(fault, result) ?? [],
      ];
      for (const note of found) this.notes.add(fault.planned, fault.verb, note);
    }
    for (const note of findNotes?.(result) ?? []) this.notes.addAboutRun(note);
    const notes = this.notes.all;
    return notes.length === 0 ? result : { ...result, notes };
  }

  /** Shuts down the system under test. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#options.signal?.removeEventListener("abort", this.#onAbort);
    return Promise.resolve(this.subject[Symbol.asyncDispose]());
  }
}
