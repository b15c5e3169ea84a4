// Compares the replay of a seed with the saved run, and explains a difference.

import { VERSION } from "../../actors/util/version.ts";
import type { RunResult } from "../../lab/run/mod.ts";
import type { Schedule } from "../../lab/core/schedule/schedule.ts";
import { VERDICT_LABELS } from "./summary_lines.ts";

export interface SavedSeed {
  readonly result: RunResult;
  readonly schedule: Schedule;
  /** The version of troupe that saved the run. Undefined for a release that did not record it. */
  readonly version: string | undefined;
}

/** For live runs, only the verdicts are compared. */
export function describeReproduction(saved: SavedSeed, again: RunResult): string {
  if (saved.result.mode === "sim") {
    return explainDivergence(saved, again) ?? "identical to the original run, event for event";
  }
  const [now, then] = [again, saved.result].map(({ verdict }) => VERDICT_LABELS[verdict]);
  return `live runs are not deterministic; verdict: ${now}${
    now === then ? ", as before" : ` this time, and ${then} before`
  }`;
}

/** Returns why a simulated replay differs from the saved run, or undefined if it does not. */
export function explainDivergence(saved: SavedSeed, again: RunResult): string | undefined {
  const { result, schedule, version } = saved;
  if (result.mode === "live" || fingerprint(result, saved) === fingerprint(again, saved)) {
    return undefined;
  }
  const cause = version === VERSION ? listPossibleCauses(schedule) : explainVersion(version);
  return `NOT identical to the original run: ${cause}`;
}

/** Identifies a run's behavior. Omits error messages, which can differ between versions. */
function fingerprint({ fired, stats, ms }: RunResult, { result, version }: SavedSeed): string {
  // Runs of earlier releases do not list skipped targets.
  const faults = fired.map((fault) => ({
    ...fault,
    skipped: undefined,
    failed: fault.failed !== undefined,
  }));
  // Releases without `samples` defined most figures differently.
  if (result.stats.samples === undefined) {
    return JSON.stringify([faults, stats.epochs, stats.system, ms]);
  }
  const figures = version === VERSION ? stats : omitNewFields(stats, result.stats);
  return JSON.stringify([faults, figures, ms]);
}

/** Returns `value` without the fields, at any depth, that `saved` lacks. */
function omitNewFields(value: unknown, saved: unknown): unknown {
  if (!isObject(value) || !isObject(saved)) return value;
  if (Array.isArray(value)) return value.map((item, i) => omitNewFields(item, saved[i]));
  return Object.fromEntries(
    Object.keys(saved).map((key) => [key, omitNewFields(value[key], saved[key])]),
  );
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}

function explainVersion(version: string | undefined): string {
  const savedBy = version === undefined ? "an earlier version of troupe" : `troupe ${version}`;
  return `it was saved by ${savedBy}, and this is troupe ${VERSION}\n` +
    "A seed reproduces a run only with the same version. Replay it with the version that saved it.";
}

function listPossibleCauses({ system, cluster }: Schedule): string {
  if (system !== undefined) return "the code has changed, or keeps state between runs";
  if (cluster.policy === undefined) return "troupe or the scenario has changed";
  return "the policy has changed, keeps state between runs, or calls Math.random() or Date.now() " +
    "instead of the random() and now() of its context";
}
