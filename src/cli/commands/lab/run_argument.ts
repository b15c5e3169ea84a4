// The operand that selects a saved run, and accessors that throw a usage error if the run lacks
// data.

import type { Command } from "commander";
import type { RunResult } from "../../../lab/run/mod.ts";
import type { RunFolder } from "../../../lab/run_folder/mod.ts";
import type { MatrixMember } from "../../../lab/run_folder/matrix.ts";
import { UsageError } from "../../errors.ts";

/** The help text that explains how to specify a saved run. */
export const RUN_ARGUMENT_HELP =
  "Specify a run by its ID, the start of its ID, or its folder. You can also write latest for the newest run, or latest~1 for the second newest.";

/** Adds the optional `[run]` operand. Read its value with {@linkcode getRunArgument}. */
export function addRunArgument(command: Command): Command {
  return command.argument("[run]", `saved run (default: latest). ${RUN_ARGUMENT_HELP}`);
}

export function getRunArgument(args: readonly string[]): string {
  return args[0] ?? "latest";
}

/** @throws UsageError if the run has no result yet */
export async function requireResults(folder: RunFolder): Promise<RunResult[]> {
  const results = await folder.results();
  if (results.length > 0) return results;
  throw new UsageError(
    `${folder.id} has no results. Its first seed is still running, or was interrupted`,
  );
}

/**
 * Returns all runs that the same `troupe run --matrix` command saved together with `folder`.
 *
 * @throws UsageError if the run was not started with `--matrix`
 */
export async function requireMatrixMembers(folder: RunFolder): Promise<MatrixMember[]> {
  const { findMatrixMembers } = await import("../../../lab/run_folder/matrix.ts");
  const members = await findMatrixMembers(folder);
  if (members.length > 0) return members;
  throw new UsageError(`${folder.id} is not part of a matrix run`, {
    hint: "Create a matrix run with troupe run <file> --matrix cluster.peers=3,5",
  });
}
