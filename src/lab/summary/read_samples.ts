// Reads the samples of a run of either subject.

import { readClusterSamples } from "../cluster/read_samples.ts";
import { type MeasuredRun, readRecorded, type SampleSet } from "../core/statistics/metrics.ts";

/** Returns a run's samples of the metric `name`. The set is empty if the run did not measure it. */
export function readSamples(run: MeasuredRun, name: string): SampleSet {
  return run.stats.system === undefined ? readClusterSamples(run, name) : readRecorded(run, name);
}

/** Returns the samples of each run. */
export function listSamples(runs: readonly MeasuredRun[], name: string): SampleSet[] {
  return runs.map((run) => readSamples(run, name));
}
