// Hashes all shared files again, and reports or repairs the damaged files.

import { type ActorContext, Refusal } from "../../../actors/mod.ts";
import { type HeldFile, verifyFile } from "../../sharing/mod.ts";
import type { SharedFiles } from "../index/shared_files.ts";
import type { DamagedFile, VerifyReport } from "../reports.ts";

/** Downloads the original content of a damaged file, and returns the path of the result. */
export type Repair = (file: HeldFile, placement: "in place" | "beside") => Promise<string>;

/**
 * Rehashes all shared files, including files that were previously found damaged, and returns a
 * report.
 *
 * - A damaged file is not shared until it is repaired or rewritten.
 * - A modified file is shared with its new content after the next scan.
 * - A file that may be either damaged or edited is never replaced. A repair saves the previously
 *   shared version next to it.
 *
 * @param repair repairs a file, or `undefined` to only check
 */
export async function verifyShared(
  ctx: ActorContext,
  sharedFiles: SharedFiles,
  repair: Repair | undefined,
  signal: AbortSignal,
): Promise<VerifyReport> {
  const damaged: DamagedFile[] = [];
  const changed: { name: string; why: string }[] = [];
  const all = [...sharedFiles.holder.files(), ...sharedFiles.damaged()];
  let bytes = 0;
  for (const shared of all) {
    const { file, manifest } = shared;
    const state = await verifyFile(ctx, file, manifest, signal);
    bytes += file.size;
    if (state.kind === "changed") changed.push({ name: file.name, why: state.why });
    if (state.kind === "whole") await sharedFiles.restore(shared);
    if (state.kind !== "damaged" && state.kind !== "doubtful") continue;
    const { fileId } = manifest;
    let why: string | undefined;
    if (state.kind === "damaged") {
      await sharedFiles.withdraw(shared, state.chunks);
      why = await tryRepairInPlace(repair, shared, signal);
    } else {
      await sharedFiles.acceptEdit(shared);
      why = await saveSharedVersionBeside(repair, shared, signal);
    }
    damaged.push({
      name: file.name,
      fileId,
      chunks: state.chunks,
      repaired: why === undefined,
      ...(why !== undefined && { why }),
    });
  }
  return { files: all.length, bytes, damaged, changed };
}

/** Returns the reason for a failure, or `undefined` on success. */
async function tryRepairInPlace(
  repair: Repair | undefined,
  shared: HeldFile,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (repair === undefined) return "repair is turned off";
  try {
    await repair(shared, "in place");
    return undefined;
  } catch (error) {
    if (signal.aborted || !(error instanceof Refusal)) throw error;
    return error.message;
  }
}

/** Keeps the local file, which may have been edited. Returns a message about the outcome. */
async function saveSharedVersionBeside(
  repair: Repair | undefined,
  shared: HeldFile,
  signal: AbortSignal,
): Promise<string> {
  const kept = "the file may have been edited, so it was left unchanged";
  if (repair === undefined) return kept;
  try {
    return `${kept}; the shared version was saved as ${await repair(shared, "beside")}`;
  } catch (error) {
    if (signal.aborted || !(error instanceof Refusal)) throw error;
    return `${kept}; the shared version could not be downloaded: ${error.message}`;
  }
}
