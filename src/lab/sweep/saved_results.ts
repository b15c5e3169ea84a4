// Finds the saved results whose inputs equal those of a setting.

import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { toError } from "../../actors/mod.ts";
import { VERSION } from "../../actors/util/version.ts";
import type { RunResult } from "../core/results/run_result.ts";
import { type InputsFile, RUN_FILES } from "../run_folder/layout.ts";
import { listRuns, type RunFolder } from "../run_folder/read.ts";
import { describeInputs, explainDifference, isSameResult } from "./inputs.ts";
import type { Setting } from "./plan.ts";

export interface SavedFolder {
  readonly folder: RunFolder;
  readonly name: string;
  /** The path of its system or policy in this copy of the project. */
  readonly module: string | undefined;
  readonly inputs: InputsFile | undefined;
  readonly isStale: boolean;
}

export interface SavedResults {
  /** The results for the setting's seeds, in seed order. */
  readonly results: readonly RunResult[];
  /** The folder of each result, by seed. */
  readonly sources: ReadonlyMap<string, RunFolder>;
  /** Why saved results for the remaining seeds were ignored. */
  readonly reasons: readonly string[];
  /** A seed for which two simulations saved different results. */
  readonly conflict: string | undefined;
}

/** Returns the saved runs under `root`, newest first. */
export async function listSavedFolders(root: string): Promise<SavedFolder[]> {
  const saved: SavedFolder[] = [];
  for (const folder of await listRuns(root)) {
    // Another process may have deleted the folder.
    const schedule = await folder.schedule().catch(() => undefined);
    if (schedule === undefined) continue;
    const isStale = existsSync(join(folder.path, RUN_FILES.stale));
    const module = schedule.system ?? schedule.cluster?.policy;
    saved.push({ folder, name: schedule.name, module, inputs: await folder.inputs(), isStale });
  }
  return saved;
}

/** If several folders have a seed, the newest result wins. */
export async function findSavedResults(
  setting: Setting,
  saved: readonly SavedFolder[],
): Promise<SavedResults> {
  const wanted = describeInputs(setting);
  const unknownImport = setting.code?.unknownImport;
  const unknownCode = unknownImport && `${unknownImport}, which troupe cannot check for changes`;
  const seeds = new Set(setting.seeds);
  const found = new Map<string, RunResult>();
  const sources = new Map<string, RunFolder>();
  const ignored = new Map<RunFolder, string>();
  let conflict: string | undefined;
  for (const { folder, name, inputs, isStale } of saved) {
    const reason = explainDifference(inputs, wanted) ?? unknownCode ??
      (isStale ? `an earlier check marked their folders with ${RUN_FILES.stale}` : undefined);
    if (reason !== undefined) {
      const isRelated = name === setting.schedule.name || inputs?.scenario === wanted.scenario;
      if (isRelated) ignored.set(folder, reason);
      continue;
    }
    const results = await folder.results().catch((error) => {
      ignored.set(folder, toError(error).message);
      return [];
    });
    for (const result of results) {
      const { seed } = result;
      const newer = found.get(seed);
      if (newer === undefined) {
        found.set(seed, result);
        if (seeds.has(seed)) sources.set(seed, folder);
      } else if (setting.mode === "sim" && !isSameResult(newer, result)) {
        conflict ??= seed;
      }
    }
  }
  const results = setting.seeds.flatMap((seed) => found.get(seed) ?? []);
  const missing = new Set(setting.seeds.filter((seed) => !found.has(seed)));
  const reasons = new Set<string>();
  for (const [folder, reason] of ignored) {
    if (!reasons.has(reason) && mayHaveAnySeed(folder, missing)) reasons.add(reason);
  }
  return { results, sources, reasons: [...reasons], conflict };
}

function mayHaveAnySeed(folder: RunFolder, seeds: ReadonlySet<string>): boolean {
  if (seeds.size === 0) return false;
  try {
    for (const { seed } of folder.streamResults()) if (seeds.has(seed)) return true;
    return false;
  } catch {
    return true;
  }
}

/** Returns the folders with simulated results of the setting's module, for any settings. */
export function listFoldersOfModule(
  { code }: Setting,
  saved: readonly SavedFolder[],
): SavedFolder[] {
  return saved.filter(({ module, inputs }) =>
    inputs?.version === VERSION && inputs.mode === "sim" &&
    (inputs.code === code?.hash || (module !== undefined && module === code?.path))
  );
}

/** Excludes the results in the run folder `path` from later reuse. */
export function markStale(path: string, reason: string): void {
  const file = join(path, RUN_FILES.stale);
  if (!existsSync(file)) {
    writeFileSync(file, `troupe run --reuse ignores this folder: ${reason}.\n`);
  }
}
