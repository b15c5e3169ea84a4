/**
 * Reads and writes saved runs, which are stored in `.troupe/runs/<time>-<name>/`.
 *
 * @module
 */
export { RUN_FILES, type VerdictFile } from "./layout.ts";
export { findLogs, findRun, listRuns, RunFolder } from "./read.ts";
export { loadOutcome } from "./outcome.ts";
export { scheduleForReplay } from "./overall.ts";
export { RunFolderWriter } from "./write.ts";
export { runAndSave } from "./run_and_save.ts";
export { loadMatrix } from "./matrix.ts";
export { writeWhole } from "./write_whole.ts";
