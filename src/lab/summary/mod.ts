/**
 * Summarizes and compares sets of runs. All functions are pure.
 *
 * @module
 */
export { compare, type CompareOptions, type Comparison } from "./compare.ts";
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
  type CheckSummary,
  combineVerdicts,
  failoverFloor,
  findWorstSeed,
  summarise,
  type Summary,
  verdictOfCounts,
} from "./summarise.ts";
