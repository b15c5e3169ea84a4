// Delays the changes that may belong to a rename until the owner has announced all of them.

import type { Origin, TimeSlicer } from "../../sharing/mod.ts";
import type { SharedFiles } from "../index/shared_files.ts";
import type { Found } from "../protocol.ts";
import type { FolderView } from "./folder_view.ts";
import { toLocalCopy } from "../download/local_copy.ts";

/**
 * An owner announces a large rename in many pages, with the new names first and the deletions last.
 * A follower that acted on each page would copy the files instead of moving them.
 *
 * The wait begins with a new name that has the content and the modification time of a local copy.
 * It ends when the owner has announced all of its changes, or has left. Other new and changed files
 * do not wait.
 */
export class RenameWait {
  readonly #view: FolderView;
  readonly #files: SharedFiles;
  /** One possibly renamed file of each shared folder that is awaited, by the folder's ID. */
  readonly #awaited = new Map<string, Found>();
  #deferred = new Set<string>();
  /** The result of `#createLocalTest()`, which is reused during one wait. */
  #isLocal: ((version: Found) => boolean) | undefined;

  constructor(view: FolderView, files: SharedFiles) {
    this.#view = view;
    this.#files = files;
  }

  get isWaiting(): boolean {
    return this.#awaited.size > 0;
  }

  /**
   * Removes the possibly renamed files from `names`. During a wait, also removes the folders and
   * the names that no owner has, so that one round plans the whole rename.
   *
   * @param requested the names that a caller is waiting for, which are never removed
   */
  async defer(
    names: Set<string>,
    requested: ReadonlySet<string>,
    slicer: TimeSlicer,
  ): Promise<void> {
    if (!this.isWaiting && this.#view.unannouncedPeers.length === 0) return;
    const { holder, index } = this.#files;
    const [renamed, dependent]: [string[], string[]] = [[], []];
    for (const name of names) {
      if (slicer.isDue()) await slicer.next();
      if (requested.has(name)) continue;
      const [version] = this.#view.originals(name);
      if (version === undefined || version.kind === "folder") dependent.push(name);
      else if (
        this.#isBeingAnnounced(version) && holder.has(version.fileId) &&
        index.findDownloads(name).length === 0
      ) {
        this.#isLocal ??= await this.#createLocalTest(slicer);
        if (!this.#isLocal(version)) continue;
        renamed.push(name);
        this.#awaited.set(version.origin!.by, version);
      }
    }
    if (!this.isWaiting) {
      this.#isLocal = undefined;
      return;
    }
    for (const name of renamed.concat(dependent)) {
      names.delete(name);
      this.#deferred.add(name);
    }
  }

  /** Returns the deferred names if an awaited owner has finished. They must be examined again. */
  release(): Iterable<string> {
    if ([...this.#awaited.values()].every((version) => this.#isBeingAnnounced(version))) return [];
    const names = this.#deferred;
    this.#deferred = new Set();
    this.#awaited.clear();
    this.#isLocal = undefined;
    return names;
  }

  #isBeingAnnounced({ origin, owners = [] }: Found): boolean {
    const { unannouncedPeers } = this.#view;
    return !this.#view.isOnline(origin!) && owners.some((id) => unannouncedPeers.includes(id));
  }

  /** Returns a test for whether a copy from the same shared folder has this content and time. */
  async #createLocalTest(slicer: TimeSlicer): Promise<(version: Found) => boolean> {
    const keyOf = (fileId: string, origin: Origin | undefined, time: number): string =>
      `${fileId} ${origin?.by} ${time}`;
    const keys = new Set<string>();
    for (const { entry } of this.#files.index.values()) {
      if (slicer.isDue()) await slicer.next();
      if (entry.source === undefined || !this.#view.contains(entry.source.name)) continue;
      const { source, state, mtime } = toLocalCopy(entry.source.name, entry);
      if (state === "unmodified") keys.add(keyOf(source.fileId, source.origin, Math.round(mtime)));
    }
    // The time of a copy may differ by a fraction of a millisecond.
    return ({ fileId, origin, mtime = NaN }) =>
      [Math.floor(mtime), Math.ceil(mtime)].some((time) => keys.has(keyOf(fileId, origin, time)));
  }
}
