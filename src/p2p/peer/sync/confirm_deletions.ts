// Declares the deletion of files that other peers have downloaded, but that the owner's index has
// no record of, for example because the index was lost.

import {
  isSameShare,
  originalNameOf,
  parentFoldersOf,
  TimeSlicer,
  tombstoneCovers,
} from "../../sharing/mod.ts";
import type { DownloadContext } from "../download/download_context.ts";
import { NoTrackerError } from "../errors.ts";
import type { FolderPart } from "../index/folder_states.ts";
import { FolderMirror } from "../tracker/folder_mirror.ts";

/**
 * Records a tombstone for each copy on an online peer that came from `part` and has no original
 * there now, unless only a default rule excludes its name. Call this function after a scan of the
 * folder. Without a tracker, no copy is known.
 */
export async function confirmUnrecordedDeletions(
  context: Pick<DownloadContext, "ctx" | "finder" | "sharedFiles">,
  { folder, name: top }: FolderPart,
): Promise<void> {
  const { ctx: { clock }, sharedFiles } = context;
  const { folders, index, tombstones } = sharedFiles;
  const prefix = top && `${top}/`;
  const mirror = new FolderMirror(context, prefix);
  await mirror.refresh().catch((error: unknown) => {
    if (!(error instanceof NoTrackerError)) throw error;
  });
  const share = index.origins.originOf(folder, 0);
  const isRefused = (name: string): boolean => index.announced(name)?.kind === "refused";
  const rules = sharedFiles.createIgnoreRules(folder);
  const slicer = new TimeSlicer(clock);
  for (const copy of mirror.copies()) {
    await slicer.yieldIfDue();
    if (!folders.states.isCompletelyIndexed(folder)) break;
    const [name, { origin }] = [originalNameOf(copy), copy];
    if (origin === undefined || !`${name}/`.startsWith(prefix)) continue;
    if ([...parentFoldersOf(name), name].some(isRefused)) continue;
    // A copy from an earlier directory at this path has no original, even if a file has its name.
    const lacksOriginal = isSameShare(origin, share)
      ? !index.offers(folder, name)
      : origin.by === share.by;
    if (!lacksOriginal) continue;
    if (await rules.isIgnoredByDefault(folders.root(folder), name, copy.kind === "folder")) {
      continue;
    }
    const deletedAt = Math.floor(clock.wall());
    // Supersede the record of an unportable move, which some followers do not act on.
    const moved = tombstones.get(name).find((each) =>
      each.isUnportableMove && tombstoneCovers(each, origin)
    );
    const n = (moved?.origin.n ?? origin.n) + 1;
    tombstones.add({ name, origin: { ...origin, n }, deletedAt }, true);
  }
  await sharedFiles.flush();
}
