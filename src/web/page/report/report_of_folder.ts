// Writes the report for the runs that `troupe run` saved in a folder.

import { dirname, join, resolve } from "node:path";
import { chooseMatrixStats } from "../../../lab/report/matrix.ts";
import type { ReportInput, TracedRun } from "../../../lab/report/mod.ts";
import type { RunResult, TraceLine } from "../../../lab/run/mod.ts";
import type { RunFolder } from "../../../lab/run_folder/mod.ts";
import { loadMatrix } from "../../../lab/run_folder/matrix.ts";
import { loadNotes } from "../../../lab/run_folder/notes.ts";
import { loadOutcome } from "../../../lab/run_folder/outcome.ts";
import { chooseTracedSeed } from "../../../lab/run_folder/run_and_save.ts";
import {
  findSeedBeyondThreshold,
  findSeedWithError,
} from "../../../lab/run_folder/seed_to_inspect.ts";
import { isSuperseded, SUPERSEDED_NOTE } from "../../../lab/run_folder/superseded.ts";
import { writeWhole } from "../../../lab/run_folder/write_whole.ts";
import { type Schedule, writeYaml } from "../../../lab/scenario/mod.ts";
import { findWorstSeed } from "../../../lab/summary/summarise.ts";
import { countSamples } from "../../../lab/core/statistics/metrics.ts";
import { createPathRemover } from "./local_paths.ts";
import { loadPolicies } from "./policy_sources.ts";
import { reportPage } from "./report_page.ts";
import { readSamples } from "../../../lab/summary/read_samples.ts";

/** The number of runs whose full traces are embedded. Each trace makes the report larger. */
const MAX_EMBEDDED_TRACES = 2;

export const REPORT = "report.html";

/** Report details that are not stored in the run's folder. */
export interface ReportFacts {
  /** The title of the report. Defaults to the name of the scenario. */
  readonly title?: string;
  /**
   * How troupe is called on this machine, such as `npx troupe`. The commands that the report offers
   * for copying start with this text.
   */
  readonly called?: string;
  /** Folders to remove from the start of paths, such as the working directory. */
  readonly localFolders?: readonly string[];
  /** Extra name-value pairs to display, such as the runtime, version and machine. */
  readonly facts?: Readonly<Record<string, string>>;
}

/**
 * Writes the HTML report for a saved run and returns its path. By default, the report is written to
 * the run's folder.
 *
 * @throws InvalidOptionError if the run was interrupted before its first result
 *
 * @example
 * ```ts
 * const path = await writeReport(await findRun(process.cwd(), "latest"));
 * ```
 */
export async function writeReport(
  folder: RunFolder,
  { path = join(folder.path, REPORT), ...more }: ReportFacts & { readonly path?: string } = {},
): Promise<string> {
  await writeWhole(path, await reportPage(await loadReportInput(folder, more)));
  return path;
}

async function loadReportInput(
  folder: RunFolder,
  { title, called = "troupe", localFolders = [], facts }: ReportFacts,
): Promise<ReportInput> {
  const [schedule, results, { verdict }, matrix] = await Promise.all([
    folder.schedule(),
    folder.results(),
    loadOutcome(folder),
    loadMatrix(folder, chooseMatrixStats),
  ]);
  const policies = await loadPolicies(folder);
  const files = [schedule.system, verdict.file].flatMap((file) => file ?? []);
  const folders = [
    ...files.map((file) => dirname(resolve(folder.root, file))),
    ...policies.map(({ folder }) => folder),
  ];
  const removePaths = createPathRemover([
    ...localFolders,
    folder.root,
    // An outer folder goes first, because it keeps the paths inside it distinct.
    ...folders.sort((a, b) => a.length - b.length),
  ]);
  const notes = await loadNotes(folder, results);
  removePaths([schedule, results, verdict, matrix, notes]);
  return {
    schedule: title === undefined ? schedule : { ...schedule, name: title },
    results,
    notes: isSuperseded(folder) ? [SUPERSEDED_NOTE, ...notes ?? []] : notes,
    verdict: verdict.verdict,
    thresholds: verdict.thresholds,
    planned: verdict.seeds.length,
    isUnfinished: verdict.unfinished === true,
    ...(matrix && verdict.matrix && {
      matrix: title === undefined ? matrix : { ...matrix, scenario: title },
      settings: verdict.matrix.settings,
    }),
    traced: await loadTracedRuns(folder, schedule, results, removePaths),
    sources: [
      { name: "Scenario", text: await writeYaml(schedule) },
      ...policies.flatMap(({ name, text }) => text ? { name: `Policy ${name}`, text } : []),
    ],
    commands: [verdict.replay, verdict.again, verdict.matrix?.again]
      .filter((line) => line !== undefined)
      .map((line) => line.replace(/^troupe(?= )/, () => called)),
    facts: {
      run: folder.id,
      began: verdict.time,
      ...facts,
    },
  };
}

/** Selects the saved traces to embed in the report, with the seed to inspect first. */
async function loadTracedRuns(
  folder: RunFolder,
  schedule: Schedule,
  results: readonly RunResult[],
  removePaths: (line: TraceLine) => TraceLine,
): Promise<TracedRun[]> {
  const worst = chooseTracedSeed(schedule, results);
  const kept = await folder.tracedSeeds();
  const seeds = [...kept].sort((a, b) => Number(b === worst) - Number(a === worst));
  const runs: TracedRun[] = [];
  for (const seed of seeds.slice(0, MAX_EMBEDDED_TRACES)) {
    const result = results.find((one) => one.seed === seed);
    if (result === undefined) continue;
    const why = results.length === 1 ? "the run" : describeChoice(result, schedule, results);
    const lines = {
      *[Symbol.iterator]() {
        for (const line of folder.events(seed)) yield removePaths(line);
      },
    };
    runs.push({ why, result, lines });
  }
  return runs;
}

/** Says why one of several runs is shown. */
function describeChoice(
  { seed, stats, verdict }: RunResult,
  schedule: Schedule,
  results: readonly RunResult[],
): string {
  if (seed === findSeedBeyondThreshold(schedule, results)) {
    return "the run farthest beyond a failed threshold";
  }
  if (verdict !== "fail" && seed === findSeedWithError(results)) {
    return "the first run with an error";
  }
  const hasFailover = countSamples(readSamples({ stats }, "failover")) > 0;
  if (verdict !== "fail" && !hasFailover) return "one of the runs";
  if (seed !== findWorstSeed(results)) return "another run";
  return verdict === "pass" ? "the run with the longest failover" : "the run to inspect first";
}
