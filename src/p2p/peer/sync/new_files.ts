// Plans the first download of a folder's files in one pass, which is much faster than `planSync`.

import type { TimeSlicer } from "../../sharing/mod.ts";
import { type DownloadAction, findSoleOriginal, type RemoteState } from "./plan.ts";

interface LocalNames {
  /** Returns whether there is an earlier download of `name` that the sync must consider. */
  hasCopies(name: string): boolean;
  /** Returns whether this peer offers any content under this name. */
  isShared(name: string): boolean;
}

export interface NewFilesPlan {
  /** `planSync` would return the same actions for these files. */
  readonly downloads: readonly DownloadAction[];
  /** The names that the fast path could not handle. The caller must pass them to `planSync`. */
  readonly rest: ReadonlySet<string>;
}

/**
 * A fast path that plans the downloads of new files. It handles regular files that this peer lacks
 * and that have only one remote version. Do not use it if the user chose a specific source peer.
 *
 * Plans nothing if any of `names` was downloaded before, because a new file may then be a rename of
 * that file. Leaves the first new file of each folder in `rest`, so that the general planner
 * creates the folder.
 */
export async function planNewFiles(
  remote: RemoteState,
  local: LocalNames,
  names: ReadonlySet<string>,
  slicer: Pick<TimeSlicer, "isDue" | "next">,
): Promise<NewFilesPlan> {
  const downloads: DownloadAction[] = [];
  const rest = new Set<string>();
  let plannedFolder: string | undefined;
  for (const name of names) {
    if (slicer.isDue()) await slicer.next();
    if (local.hasCopies(name)) return { downloads: [], rest: names };
    const version = findSoleOriginal(remote.versions(name));
    const isNew = version?.origin !== undefined && !local.isShared(name);
    const folder = name.slice(0, name.lastIndexOf("/") + 1);
    if (isNew && folder === plannedFolder) downloads.push({ type: "fetch", version });
    else rest.add(name);
    if (isNew) plannedFolder = folder;
  }
  return { downloads, rest };
}
