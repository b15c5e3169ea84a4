// Selects and checks the saved results that a sweep reuses.

import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import type { RunResult } from "../core/results/run_result.ts";
import { runSchedule } from "../run/mod.ts";
import type { RunWorker } from "../run/run_worker.ts";
import type { RunWorkers } from "../run/run_workers.ts";
import { runWithTrace } from "../run/trace_file.ts";
import { RUN_FILES, RUNS_FOLDER } from "../run_folder/layout.ts";
import { scheduleForEachRun } from "../run_folder/overall.ts";
import type { RunFolder } from "../run_folder/read.ts";
import { chooseTracedSeed, type ReusedRuns } from "../run_folder/run_and_save.ts";
import type { Schedule } from "../scenario/mod.ts";
import { isSameResult } from "./inputs.ts";
import type { SweepOptions } from "./options.ts";
import { canUseWorkers, type Setting } from "./plan.ts";
import {
  findSavedResults,
  listFoldersOfModule,
  listSavedFolders,
  markStale,
  type SavedFolder,
} from "./saved_results.ts";

/** The saved results of one setting. All but one stay on disk until the setting's turn. */
interface Candidate {
  readonly setting: Setting;
  /** The folder of each result, by seed. */
  readonly sources: ReadonlyMap<string, RunFolder>;
  /** The result that a repeat must reproduce. */
  readonly sample: RunResult;
  /** Where the repeat saves its trace, if the setting needs one. */
  readonly tracePath: string | undefined;
  /** The evidence that the results are stale. */
  mismatch: string | undefined;
}

interface ReuseOptions extends SweepOptions {
  /** Called after each repeat. It throws if the sweep must drop the result. */
  checkRun(setting: Setting): void;
}

/** Until `prepare()` has been called, nothing is reused. */
export class Reuse implements AsyncDisposable {
  readonly #options: ReuseOptions;
  readonly #candidates = new Map<Setting, Candidate>();
  /** The settings that have unusable results, by reason. */
  readonly #rejected = new Map<string, Setting[]>();
  /** Holds the traces of the repeats. After a kill, `troupe runs --prune` can delete it. */
  readonly #temporaryFolder: string;

  constructor(options: ReuseOptions) {
    this.#options = options;
    this.#temporaryFolder = join(options.root, RUNS_FOLDER, `reuse-${randomUUID()}`);
  }

  /** Checks all settings before any is saved, because one mismatch discredits the others. */
  async prepare(plan: readonly Setting[], workers: RunWorkers): Promise<void> {
    const { root, signal, listener } = this.#options;
    const saved = await listSavedFolders(root);
    for (const setting of plan) {
      if (!signal.aborted) await this.#addCandidate(setting, saved);
    }
    const simulated = [...this.#candidates.values()].filter(({ setting }) =>
      setting.mode === "sim"
    );
    await this.#repeatSamples(simulated, workers);
    if (signal.aborted) return;
    const stale = new Map<SavedFolder, string>();
    for (const { setting } of simulated) {
      // A change can affect few seeds, so a matching sample of the same module proves little.
      const mismatch = simulated.find((other) =>
        other.mismatch !== undefined && other.setting.code?.path === setting.code?.path
      )?.mismatch;
      if (mismatch === undefined) continue;
      const reason = `${mismatch}, so an import has changed or the code is not deterministic`;
      this.#candidates.delete(setting);
      this.#reject(setting, reason);
      for (const folder of listFoldersOfModule(setting, saved)) stale.set(folder, reason);
    }
    // Otherwise, a later check could repeat an unaffected seed, and accept the stale results.
    for (const [{ folder }, reason] of stale) markStale(folder.path, reason);
    for (const [reason, settings] of this.#rejected) listener.onNotReused(settings, reason);
  }

  countNewRuns(plan: readonly Setting[]): number {
    const reused = (setting: Setting): number => this.#candidates.get(setting)?.sources.size ?? 0;
    return plan.reduce((sum, setting) => sum + setting.seeds.length - reused(setting), 0);
  }

  /** Reads the checked results of `setting`. Omits those that have since been deleted. */
  async load(setting: Setting): Promise<ReusedRuns | undefined> {
    const candidate = this.#candidates.get(setting);
    if (candidate === undefined) return undefined;
    // A sweep that reuses every result would otherwise never handle Ctrl+C.
    await setImmediate();
    const { sources, sample, tracePath } = candidate;
    const results = new Map<string, RunResult>();
    const traces = new Map<string, string>();
    const schedules: Schedule[] = [];
    for (const folder of new Set(sources.values())) {
      if (!existsSync(join(folder.path, RUN_FILES.results))) continue;
      if (setting.program) schedules.push(await folder.schedule());
      for (const result of folder.streamResults()) {
        const { seed } = result;
        if (sources.get(seed) !== folder) continue;
        results.set(seed, { ...result, name: setting.schedule.name });
        const ofRepeat = seed === sample.seed ? tracePath : undefined;
        const trace = setting.mode === "live" ? folder.tracePath(seed) : ofRepeat;
        if (trace !== undefined && existsSync(trace)) traces.set(seed, trace);
      }
    }
    const checkedSeed = setting.mode === "sim" ? sample.seed : undefined;
    return { results, checkedSeed, traces, schedules };
  }

  async #addCandidate(setting: Setting, saved: readonly SavedFolder[]): Promise<void> {
    const { seeds, allSeeds, schedule: { name } } = setting;
    const { results, sources, reasons, conflict } = await findSavedResults(setting, saved);
    for (const reason of reasons) this.#reject(setting, reason);
    const tracedSeed = chooseTracedSeed(setting.schedule, results);
    const sample = results.find(({ seed }) => seed === tracedSeed);
    if (sample === undefined) return;
    const tracePath = this.#options.trace && seeds.length === allSeeds.length
      ? join(this.#temporaryFolder, RUN_FILES.runs, `${this.#candidates.size}.ndjson`)
      : undefined;
    const mismatch = conflict && `seed ${conflict} of "${name}" has two different saved results`;
    this.#candidates.set(setting, { setting, sources, sample, tracePath, mismatch });
  }

  #reject(setting: Setting, reason: string): void {
    this.#rejected.set(reason, [...this.#rejected.get(reason) ?? [], setting]);
  }

  async #repeatSamples(candidates: readonly Candidate[], workers: RunWorkers): Promise<void> {
    const { signal, listener } = this.#options;
    const errors: unknown[] = [];
    let checked = 0;
    const check = async (candidate: Candidate, worker: RunWorker | undefined): Promise<void> => {
      if (signal.aborted || errors.length > 0) return;
      await this.#repeatSample(candidate, worker).catch((error) => errors.push(error));
      listener.onCheck(++checked, candidates.length);
    };
    if (candidates.length > 0) listener.onCheck(0, candidates.length);
    const parallel = candidates.filter(({ setting }) => canUseWorkers(setting));
    workers.expect(parallel.length);
    await Promise.all(parallel.map(async (candidate) => {
      using thread = await workers.acquire();
      await check(candidate, thread.worker);
    }));
    for (const candidate of candidates) {
      if (!canUseWorkers(candidate.setting)) await check(candidate, undefined);
    }
    if (errors.length > 0 && !signal.aborted) throw errors[0];
  }

  async #repeatSample(candidate: Candidate, worker: RunWorker | undefined): Promise<void> {
    const { signal, listener } = this.#options;
    const { setting, sample, tracePath } = candidate;
    const { seed } = sample;
    const schedule = scheduleForEachRun(setting.schedule, setting.allSeeds.length);
    const running = worker?.run({ schedule, seed, tracePath }, signal) ??
      runWithTrace(tracePath, async (tracing) => {
        const options = { seed, mode: "sim", signal, ...tracing } as const;
        return (await setting.program?.run(options))?.result ?? runSchedule(schedule, options);
      });
    const { traceError, ...result } = await running.finally(() => this.#options.checkRun(setting));
    if (traceError !== undefined) listener.onTraceError(tracePath!, traceError);
    if (isSameResult(result, sample)) return;
    candidate.mismatch = `seed ${seed} of "${schedule.name}" now has a different result`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#options.reuse) await rm(this.#temporaryFolder, { recursive: true, force: true });
  }
}
