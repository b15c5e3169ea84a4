// Closes the records that earlier runs have left to other accounts, because they name shared files.

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { PRIVATE_FOLDER } from "../../../actors/disk.ts";
import { closeToOthers } from "../../../actors/runtime/threads/disk/make_folder.ts";
import { HASH_CACHES, MACHINES, NETWORKS, privateFolderOf } from "./private_folder.ts";
import { attempt } from "../../../actors/util/attempt.ts";

/**
 * Closes the records in the run folder `root` and in `downloads`. If `root` is in a `.troupe`
 * folder, also closes the hash caches and the records of the other runs and machines there. The
 * downloaded files keep their permissions.
 */
export function closeExistingRecords(root: string, downloads: string): void {
  closeDownloadRecords(downloads);
  const troupe = privateFolderOf(root);
  if (troupe !== undefined) closeToOthers(join(troupe, HASH_CACHES));
  const others = troupe === undefined
    ? []
    : ["runs", MACHINES].flatMap((name) => listPaths(join(troupe, name)));
  for (const folder of [root, ...others].flatMap(withNetworkFolders)) {
    closeToOthers(join(folder, "state"));
    closeDownloadRecords(join(folder, "downloads"));
  }
}

function closeDownloadRecords(downloads: string): void {
  for (const peer of withNetworkFolders(downloads).flatMap(listPaths)) {
    closeToOthers(join(peer, PRIVATE_FOLDER));
  }
}

function withNetworkFolders(folder: string): string[] {
  return [folder, ...listPaths(join(folder, NETWORKS))];
}

/** Returns no paths if the folder is missing or unreadable. */
function listPaths(folder: string): string[] {
  return attempt(() => readdirSync(folder).map((name) => join(folder, name))) ?? [];
}
