// A fuzz without failures saves no run. It marks the failure that would otherwise pass for its result.

import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { RUN_FILES } from "./layout.ts";
import { listRuns, type RunFolder } from "./read.ts";

export const SUPERSEDED_NOTE = "A later troupe fuzz found no failure.";

/**
 * Marks the newest run below `root`, if an earlier fuzz of the same system saved it.
 *
 * @param system the path of the system's module, or undefined for the built-in cluster
 */
export async function markSuperseded(root: string, system: string | undefined): Promise<void> {
  const [run] = await listRuns(root);
  if (run === undefined || await run.inputs() !== undefined) return;
  if ((await run.verdict())?.verdict !== "fail" || (await run.schedule()).system !== system) return;
  await writeFile(join(run.path, RUN_FILES.superseded), `${SUPERSEDED_NOTE}\n`);
}

export function isSuperseded(run: RunFolder): boolean {
  return existsSync(join(run.path, RUN_FILES.superseded));
}
