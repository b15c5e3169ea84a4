/**
 * Plans and runs a sweep: all runs of one `troupe run` command.
 *
 * @module
 */
export { canUseWorkers, countRuns, planSweep, selectShard, type Setting } from "./plan.ts";
export type { SettingOutcome, SweepListener } from "./options.ts";
export { runSweep } from "./run_sweep.ts";
