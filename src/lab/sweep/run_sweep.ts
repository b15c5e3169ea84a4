// Runs the settings of a plan on shared threads, with the outcome of running them one by one.

import { setMaxListeners } from "node:events";
import { rm } from "node:fs/promises";
import { largest } from "../../actors/util/largest.ts";
import { stoppedEarly } from "../checks/thresholds.ts";
import { estimateMemory } from "../run/cluster/memory_estimate.ts";
import { RunWorkers } from "../run/run_workers.ts";
import { runAndSave } from "../run_folder/run_and_save.ts";
import { RunFolderWriter, updateLatestLink } from "../run_folder/write.ts";
import { listRecorded } from "../statistics/mod.ts";
import { CodeGuard } from "./code_guard.ts";
import { describeInputs } from "./inputs.ts";
import type { SettingOutcome, SweepOptions } from "./options.ts";
import { canUseWorkers, type Setting } from "./plan.ts";
import { Reuse } from "./reuse.ts";

/**
 * Runs and saves each setting, and returns the outcomes in order. A setting starts as soon as the
 * earlier settings leave a thread free, or with `bail`, when they have finished. After an abort,
 * every finished run is saved.
 *
 * @throws the error of the first setting that could not be run or saved
 */
export async function runSweep(
  plan: readonly Setting[],
  options: SweepOptions,
): Promise<SettingOutcome[]> {
  await using sweep = new Sweep(plan, options);
  return await sweep.run();
}

type Ending = { readonly outcome: SettingOutcome } | { readonly error: unknown };

class Sweep implements AsyncDisposable {
  readonly #plan: readonly Setting[];
  readonly #options: SweepOptions;
  readonly #workers: RunWorkers;
  readonly #guard: CodeGuard;
  readonly #reuse: Reuse;
  /** Aborted when an error or `bail` has ended the sweep. Later settings are then deleted. */
  readonly #ended = new AbortController();
  readonly #runSignal: AbortSignal;
  readonly #repeatSignal: AbortSignal;
  readonly #folders = new Map<Setting, string>();
  readonly #unwanted = new Set<Setting>();
  readonly #outcomes: SettingOutcome[] = [];
  #failure: { readonly error: unknown } | undefined;
  /** Whether a setting will end the sweep when its turn comes. */
  #isEnding = false;
  #matrixId = "";
  #lastStartMs = 0;

  constructor(plan: readonly Setting[], options: SweepOptions) {
    this.#plan = plan;
    this.#options = options;
    const memory = plan.filter(canUseWorkers).map(({ schedule }) =>
      estimateMemory(schedule, "sim")
    );
    this.#workers = new RunWorkers(options.jobs, largest([0, ...memory]));
    this.#guard = new CodeGuard(options.listener);
    this.#repeatSignal = AbortSignal.any([this.#ended.signal, this.#guard.signal]);
    this.#runSignal = AbortSignal.any([this.#ended.signal, this.#guard.signal, options.signal]);
    // Each run in progress adds a listener.
    setMaxListeners(0, this.#repeatSignal, this.#runSignal);
    this.#reuse = new Reuse({ ...options, signal: this.#runSignal }, this.#guard);
  }

  async run(): Promise<SettingOutcome[]> {
    const [plan, workers] = [this.#plan, this.#workers];
    if (this.#options.reuse) await this.#reuse.prepare(plan, workers);
    workers.expect(this.#reuse.countNewRuns(plan.filter(canUseWorkers)));
    this.#options.listener.onStart(this.#reuse.countNewRuns(plan));
    let reported = Promise.resolve();
    for (const setting of plan) {
      await workers.whenFree();
      // With `bail`, the setting may be unwanted, and an infinite loop on this thread cannot be
      // cancelled.
      if (!workers.isParallel || !canUseWorkers(setting) || this.#options.bail) await reported;
      if (this.#isEnding || this.#runSignal.aborted) break;
      await new Promise<void>((onAllStarted) => {
        const ending = this.#runSetting(setting, onAllStarted);
        reported = reported.then(async () => this.#report(setting, await ending));
      });
      if (!canUseWorkers(setting)) await reported;
    }
    await reported;
    await this.#deleteUnwanted();
    if (this.#failure !== undefined) throw this.#failure.error;
    return this.#outcomes;
  }

  async #runSetting(setting: Setting, onAllStarted: () => void): Promise<Ending> {
    const ending = await this.#saveSetting(setting, onAllStarted).then(
      (outcome) => ({ outcome }),
      (error: unknown) => ({ error }),
    );
    this.#isEnding ||= this.#endsSweep(ending);
    onAllStarted();
    return ending;
  }

  #endsSweep(ending: Ending): boolean {
    return "error" in ending || (this.#options.bail && ending.outcome.verdict.verdict === "fail");
  }

  async #saveSetting(setting: Setting, onAllStarted: () => void): Promise<SettingOutcome> {
    const { root, shard, bail, trace, listener } = this.#options;
    const { file, schedule, program, mode, seeds, matrix } = setting;
    // Distinct start times keep the saved runs in order.
    this.#lastStartMs = Math.max(Date.now(), this.#lastStartMs + 1);
    const time = new Date(this.#lastStartMs);
    const policyCode = schedule.cluster.policy && setting.code?.text;
    await using writer = RunFolderWriter.create(root, schedule, {
      now: time,
      shard,
      policyCode,
    });
    this.#folders.set(setting, writer.path);
    if (matrix?.place === 0) this.#matrixId = writer.id;
    writer.source(file, setting.bytes);
    writer.inputs(describeInputs(setting));
    const reused = await this.#reuse.load(setting);
    const { results, ...outcome } = await runAndSave(schedule, {
      ...this.#options.suggestCommands(setting, writer.path),
      ...(canUseWorkers(setting) && { workers: this.#workers }),
      ...(program && { run: (runOptions) => program.run(runOptions) }),
      writer,
      seeds,
      mode,
      time,
      file,
      bail,
      trace,
      reused,
      shard,
      totalRuns: setting.allSeeds.length,
      // The table of one shard would look like the table of the experiment.
      matrix: matrix && shard === undefined ? { id: this.#matrixId, ...matrix } : undefined,
      signal: this.#runSignal,
      repeatSignal: this.#repeatSignal,
      checkRun: (worker) => this.#guard.check(setting, worker),
      onAllStarted,
      onResult(result) {
        if (!reused?.results.has(result.seed)) listener.onResult(result);
      },
      onTraceError: (path, message) => listener.onTraceError(path, message),
    });
    return {
      ...outcome,
      setting,
      folder: writer.path,
      isInterrupted: this.#guard.signal.aborted ||
        (this.#runSignal.aborted && results.length < seeds.length),
      recorded: listRecorded(results),
      hasStoppedRun: results.some(stoppedEarly),
    };
  }

  /** Called for each started setting, in order. */
  #report(setting: Setting, ending: Ending): void {
    const isEmpty = "outcome" in ending && ending.outcome.summary === undefined;
    const followsInterruption = this.#outcomes.some(({ isInterrupted }) => isInterrupted);
    if (this.#ended.signal.aborted || (isEmpty && followsInterruption)) {
      this.#unwanted.add(setting);
      return;
    }
    if (this.#endsSweep(ending)) this.#ended.abort();
    if ("error" in ending) {
      this.#failure = ending;
      return;
    }
    this.#outcomes.push(ending.outcome);
    this.#options.listener.onOutcome(ending.outcome);
  }

  /** Deletes the folders that a sweep on one thread would not have created. */
  async #deleteUnwanted(): Promise<void> {
    if (this.#unwanted.size === 0) return;
    let latest: string | undefined;
    for (const [setting, folder] of this.#folders) {
      if (this.#unwanted.has(setting)) await rm(folder, { recursive: true, force: true });
      else latest = folder;
    }
    if (latest !== undefined && this.#options.shard === undefined) updateLatestLink(latest);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#workers[Symbol.asyncDispose]();
    await this.#reuse[Symbol.asyncDispose]();
  }
}
