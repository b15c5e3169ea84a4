/**
 * Statistics of runs: distributions with confidence intervals, summaries and comparisons. All
 * functions are pure and deterministic.
 *
 * @module
 */
export { compare, type CompareOptions, type Comparison } from "./compare.ts";
export {
  bootstrapMean,
  type Distribution,
  distributionOf,
  ecdf,
  mean,
  quantile,
  sorted,
} from "./distribution.ts";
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
  type Unit,
} from "./metrics.ts";
export {
  boundsOf,
  describeSampleCount,
  describeUnknownStat,
  formatValue,
  lookUpStat,
  markLowerBound,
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
