// Adds the parent folders that a folder sync must create but that no peer has announced.

import { ignoreDiskError } from "../../../actors/disk.ts";
import { joinName, parentFoldersOf, TimeSlicer, whyUnstorable } from "../../sharing/mod.ts";
import type { DownloadContext } from "../download/download_context.ts";
import type { Found } from "../protocol.ts";
import type { FolderChange } from "./local_changes.ts";

/**
 * Returns a `fetch` action for each parent folder that `changes` would otherwise create without
 * recording it.
 *
 * The tracker can know a file but not its folder, for example if the owner stopped in the middle of
 * an announcement. An unrecorded folder would look as if the user had created it, and would never
 * be deleted. Each action therefore records the folder as a download from the same source as a file
 * inside it.
 *
 * @param root the real path of the download folder
 * @param isSynced returns whether a name belongs to the folder that is being synced
 */
export async function planMissingParents(
  context: DownloadContext,
  root: string,
  changes: readonly FolderChange[],
  isSynced: (name: string) => boolean,
): Promise<FolderChange[]> {
  const { disk, clock } = context.ctx;
  const saved: Found[] = [];
  const removedNames = new Set<string>();
  for (const change of changes) {
    if (change.type === "set-metadata") continue;
    if ("copy" in change) removedNames.add(change.copy.name);
    if ("version" in change) saved.push(change.version);
  }
  const handledNames = new Set(saved.map(({ name }) => name));
  const parents: FolderChange[] = [];
  const slicer = new TimeSlicer(clock);
  for (const { name: child, origin } of saved) {
    if (slicer.isDue()) await slicer.next();
    const parent = child.slice(0, Math.max(0, child.lastIndexOf("/")));
    if (origin === undefined || handledNames.has(parent)) continue;
    for (const name of parentFoldersOf(child)) {
      if (handledNames.has(name)) continue;
      handledNames.add(name);
      if (!isSynced(name) || whyUnstorable(root, name) !== undefined) continue;
      const path = joinName(root, name);
      if (!removedNames.has(name) && await disk.stat(path).catch(ignoreDiskError) !== undefined) {
        continue;
      }
      const folder = { name, path, kind: "folder", size: 0, mtime: 0, inode: "" } as const;
      const { fileId } = context.sharedFiles.index.createSyntheticManifest(folder);
      parents.push({
        type: "fetch",
        version: { name, kind: "folder", fileId, size: 0, origin, holders: [], copy: true },
      });
    }
  }
  return parents;
}
