// Lets a cluster in which no copies exist yet share whatever is in its folders.
//
// The hash cache records the files that each shared folder had in earlier runs. If a folder no
// longer matches those records, it may be on the wrong disk, so `scan/offline_check.ts` takes it
// offline. Otherwise, followers would delete or replace their copies. A new cluster without a
// network or earlier downloads has no such copies. It ignores the records instead, and shares the
// folder as it is. Once this run has scanned a folder, copies may exist, and the usual rule applies.

import type { ManifestStore, TimeSlicer } from "../../sharing/mod.ts";
import type { FileIndex } from "./file_index.ts";
import type { IndexNotes } from "./index_notes.ts";
import { findNameIn } from "./published_names.ts";
import { nameBelow } from "./share_paths.ts";
import type { SharedFolders } from "./shared_folders.ts";

interface IndexState {
  readonly folders: SharedFolders;
  readonly index: FileIndex;
  readonly notes: IndexNotes;
}

/** Decides whether a folder's records of earlier runs may be ignored, and removes them from the index. */
export class FreshStart {
  readonly #state: IndexState;
  readonly #runStore: ManifestStore;
  /** The configured and real paths of the folders that other peers may have copied in this run. */
  readonly #published = new Set<string>();

  /** @param runStore replaces the hash cache, whose records still protect other runs' copies */
  constructor(state: IndexState, runStore: ManifestStore) {
    this.#state = state;
    this.#runStore = runStore;
  }

  /** Protects the folder from now on. Call this method after each scan of a shared folder. */
  protect(folder: number): void {
    for (const path of this.#pathsOf(folder)) this.#published.add(path);
  }

  /**
   * Forgets the records of `top` and its descendants, without declaring deletions. Returns `false`
   * if this run may have published them.
   */
  async forget(folder: number, top: string, slicer: TimeSlicer): Promise<boolean> {
    if (this.#pathsOf(folder).some((path) => this.#overlapsPublished(path))) return false;
    const { folders, index, notes } = this.#state;
    await notes.redirectOwn(this.#runStore);
    if (top === "") index.directories.forgetAt(folders.path(folder), folders.root(folder));
    for (const indexed of index.values()) {
      const name = findNameIn(folders, folder, indexed);
      if (top === "" || name === top || name?.startsWith(`${top}/`)) {
        index.unpublish(indexed, folder);
      }
      if (slicer.isDue()) await slicer.next();
    }
    return true;
  }

  #pathsOf(folder: number): string[] {
    return [this.#state.folders.path(folder), this.#state.folders.root(folder)];
  }

  #overlapsPublished(path: string): boolean {
    return [...this.#published].some((other) =>
      other === path || nameBelow(other, path) !== undefined || nameBelow(path, other) !== undefined
    );
  }
}
