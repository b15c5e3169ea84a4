/**
 * Metrics, and their distributions with confidence intervals. All functions are pure.
 *
 * @module
 */
export { ecdf, mean, quantile, sorted } from "./descriptive.ts";
export { type Distribution, distributionOf } from "./distribution.ts";
export {
  describeEvidence,
  describeRunCount,
  describeSampleCount,
  describeUncertainty,
  formatEstimate,
  formatValue,
  markLowerBound,
  NO_INTERVAL_REASONS,
} from "./format.ts";
export { MIN_RUNS_FOR_INTERVAL } from "./intervals.ts";
export {
  atLowerBounds,
  countSamples,
  FAILOVER,
  FAILOVER_PHASES,
  findMetric,
  listRecorded,
  type MeasuredRun,
  type Metric,
  METRICS,
  poolSamples,
  type RecordedUnits,
  type SampleSet,
  splitGroup,
  STAT_NAME,
  type Unit,
} from "./metrics.ts";
export { describeUnknownStat, lookUpStat, measureStat, parseStat, type StatValue } from "./stat.ts";
