/**
 * Statistics of runs: distributions with confidence intervals, summaries and comparisons. All
 * functions are pure and deterministic.
 *
 * @module
 */
export { compare, type CompareOptions, type Comparison } from "./compare.ts";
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
export { MIN_RUNS_FOR_INTERVAL, type Uncertainty } from "./intervals.ts";
export {
  ALPHA,
  computeMatrixFigures,
  type MatrixCell,
  type MatrixFigures,
  type MatrixRun,
  runsNeeded,
  UNRANKED,
} from "./matrix.ts";
export {
  atLowerBounds,
  countSamples,
  FAILOVER,
  FAILOVER_PHASES,
  findMetric,
  listMetricNames,
  listRecorded,
  type MeasuredRun,
  type Metric,
  METRICS,
  poolSamples,
  type RecordedUnits,
  type SampleSet,
  STAT_NAME,
  type Unit,
} from "./metrics.ts";
export { describeUnknownGroup, findAbsentPeers, splitGroup } from "./peer_groups.ts";
export {
  boundsOf,
  describeUnknownStat,
  lookUpStat,
  measureStat,
  parseStat,
  type Stat,
  type StatValue,
} from "./stat.ts";
export {
  type CheckSummary,
  combineVerdicts,
  failoverFloor,
  findWorstSeed,
  summarise,
  type Summary,
  verdictOfCounts,
} from "./summarise.ts";
