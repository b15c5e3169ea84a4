// Describes a saved run that is embedded in a page, and builds the scenario that reproduces it.

import { concretise, type RunResult, type TraceLine } from "../../lab/run/mod.ts";
import { type Schedule, writeYaml } from "../../lab/scenario/mod.ts";
import { dropRunSpecificNotes } from "./history/notes.ts";
import type { RunInfo, RunOutcome, RunSpec } from "./source.ts";

/** The metadata of a saved run in a page. The page stores the compressed trace separately. */
export interface EmbeddedRun {
  /** The label that explains why the run is included, such as `the run to inspect first`. */
  readonly why: string;
  readonly run: RunInfo;
  readonly ending: RunOutcome;
  /** The duration of the run in milliseconds. */
  readonly ms: number;
  /** The number of trace lines that were omitted to limit the size of the page. */
  readonly leftOut: number;
  /** The scenario and seed that reproduce the run in simulation. */
  readonly spec: RunSpec;
  /** Whether simulating `spec` repeats the run exactly. False for a run on real threads. */
  readonly repeats: boolean;
  /** Set if the run has a policy, which a browser cannot simulate. */
  readonly hasPolicy?: boolean;
}

export interface RunWithLines extends EmbeddedRun {
  readonly lines: readonly TraceLine[];
}

/**
 * Returns the scenario and seed that reproduce a run of `schedule`. For a run on real threads, the
 * scenario repeats the faults that actually fired, with the same times and targets.
 *
 * @param result the result of the run. Without it, `schedule` is used unchanged.
 */
export async function createRunSpec(
  schedule: Schedule,
  seed: string,
  result?: Pick<RunResult, "mode" | "fired">,
): Promise<RunSpec> {
  const same = result?.mode === "live" ? concretise(schedule, result.fired) : schedule;
  // Drop captions that name specific peers. They are correct for only one seed, and a saved
  // schedule does not record which seed that is.
  return { text: await writeYaml(dropRunSpecificNotes(same)), seed };
}
