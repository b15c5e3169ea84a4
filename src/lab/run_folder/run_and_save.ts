// Runs a schedule with many seeds and saves the results in a folder.

import type { RunOptions } from "../run/mod.ts";
import type { Mode, RunResult, TraceLine } from "../results/run_result.ts";
import { runSchedule, runWithWorkers, RunWorkers } from "../run/mod.ts";
import type { Schedule } from "../scenario/mod.ts";
import type { Summary } from "../statistics/mod.ts";
import { summarise } from "../statistics/mod.ts";
import type { MatrixMembership, VerdictFile } from "./layout.ts";
import { evaluateThresholds, overallVerdict, scheduleForEachRun } from "./overall.ts";
import type { EventSink, RunFolderWriter } from "./write.ts";

interface RunAndSaveOptions {
  readonly writer: RunFolderWriter;
  readonly seeds: readonly string[];
  readonly mode: Mode;
  readonly time: Date;
  /** Default: all runs execute in the current thread. */
  readonly workers?: RunWorkers;
  readonly bail?: boolean;
  /** Whether to save event traces. Default: `true`. */
  readonly trace?: boolean;
  readonly signal?: AbortSignal;
  /** Path of the scenario file, as the user typed it. */
  readonly file?: string;
  /** The command that reruns all seeds. */
  readonly again?: string;
  /** Set if this run is part of a matrix. */
  readonly matrix?: MatrixMembership;
  /**
   * The name by which the run's folder is called in the printed `troupe replay` commands. Default:
   * the folder's ID, which is enough for runs in `.troupe/runs`.
   */
  readonly called?: string;
  /**
   * Performs one run of a scenario program. Also returns the schedule, which for a program is known
   * only after it has run.
   */
  readonly run?: (
    options: RunOptions,
  ) => Promise<{ readonly result: RunResult; readonly schedule: Schedule }>;
  readonly onResult?: (result: RunResult) => void;
  readonly onLine?: (seed: string, line: TraceLine) => void;
}

interface SavedOutcome {
  readonly verdict: VerdictFile;
  readonly results: readonly RunResult[];
  readonly summary: Summary | undefined;
  /** The schedule that ran. For a scenario program, the schedule of its longest run. */
  readonly schedule: Schedule;
}

/**
 * Runs a schedule with each seed and saves every result. Saves the full trace of live runs and of a
 * single run. For several simulated runs, reruns the worst seed and saves only its trace.
 */
export async function runAndSave(
  planned: Schedule,
  options: RunAndSaveOptions,
): Promise<SavedOutcome> {
  const { writer, seeds, mode, time, signal, file, again, matrix, called = writer.id } = options;
  const one = scheduleForEachRun(planned, seeds.length);
  let schedule = planned;
  const program = options.run && (async (runOptions: RunOptions): Promise<RunResult> => {
    const ran = await options.run!(runOptions);
    if (schedule === planned || ran.schedule.until > schedule.until) {
      schedule = { ...ran.schedule, ...(planned.measure && { measure: planned.measure }) };
    }
    return ran.result;
  });
  const { trace = true } = options;
  const all = trace && (mode === "live" || seeds.length === 1);
  const results = await withTraceCollector(writer, async (traces) => {
    return await runWithWorkers(one, {
      seeds,
      mode,
      ...(program && { run: program }),
      ...(options.bail !== undefined && { bail: options.bail }),
      ...(signal && { signal }),
      ...((all || options.onLine) && {
        onLine: (seed, line) => {
          if (all) traces.add(seed, line);
          options.onLine?.(seed, line);
        },
      }),
      ...(mode === "live" && { folder: (seed) => writer.runPath(seed) }),
      onResult: (result) => {
        writer.result(result);
        if (all) traces.end(result.seed);
        options.onResult?.(result);
      },
    }, options.workers ?? new RunWorkers(1, seeds.length));
  });
  const summary = results.length === 0
    ? undefined
    : summarise(results, schedule.cluster, schedule.measure);
  const worst = summary?.worst ?? results[0]?.seed;
  const thresholds = evaluateThresholds(schedule, results);
  const seed = worst ?? seeds[0];
  const verdict: VerdictFile = {
    v: 1,
    name: schedule.name,
    verdict: overallVerdict(schedule, results, thresholds, seeds.length),
    mode,
    time: time.toISOString(),
    seeds,
    thresholds,
    replay: `troupe replay ${called}${seed === undefined ? "" : ` --seed ${seed}`}`,
    ...(again !== undefined && { again }),
    ...(file !== undefined && { file }),
    ...(matrix && { matrix }),
  };
  if (schedule !== planned) await writer.schedule(schedule);
  await writer.finish(verdict, summary);
  if (trace && !all && worst !== undefined) {
    // This run ignores `signal`, so that the report of an interrupted run has a trace too. It comes
    // last, so that a forced exit loses nothing else.
    await withTraceCollector(writer, async (traces) => {
      const onLine = (line: TraceLine): void => traces.add(worst, line);
      const runOptions = { seed: worst, mode, onLine };
      await (program === undefined ? runSchedule(one, runOptions) : program(runOptions));
    });
  }
  return { verdict, results, summary, schedule };
}

/** Writes the trace lines of runs to one file for each seed. */
interface TraceCollector {
  add(seed: string, line: TraceLine): void;
  /** Completes the trace of the finished run with `seed`. */
  end(seed: string): void;
}

/** Calls `work` with a trace collector, and waits until all collected traces have been written. */
async function withTraceCollector<T>(
  writer: RunFolderWriter,
  work: (traces: TraceCollector) => Promise<T>,
): Promise<T> {
  const sinks = new Map<string, EventSink>();
  const written = new Map<string, Promise<void>>();
  const sinkOf = (seed: string): EventSink => {
    if (!sinks.has(seed)) sinks.set(seed, writer.events(seed));
    return sinks.get(seed)!;
  };
  const traces: TraceCollector = {
    add(seed, line) {
      if (!written.has(seed)) sinkOf(seed).write(line);
    },
    end(seed) {
      const writing = Promise.resolve(sinkOf(seed)[Symbol.asyncDispose]());
      // Prevent an unhandled rejection. The `finally` block below reports any write error.
      writing.catch(() => {});
      sinks.delete(seed);
      written.set(seed, writing);
    },
  };
  try {
    return await work(traces);
  } finally {
    for (const seed of [...sinks.keys()]) traces.end(seed);
    await Promise.all(written.values());
  }
}
