// Recognizes files and folders that the owner has moved to a place that cannot be shared.

import type { Disk, FileStat } from "../../../../actors/mod.ts";
import { ignoreDiskError } from "../../../../actors/disk.ts";
import { type FileVersion, pathBelow, type TimeSlicer } from "../../../sharing/mod.ts";
import { isSameCreationTime } from "../disk_identity.ts";

/** The reason reported for the former name of such a file or folder. */
export const MOVED_REASON = "it was moved to a name or folder that cannot be shared";

/** Searches the refused entries of a share for missing files. Reads the disk at most once. */
export class RefusedMoves {
  readonly #disk: Disk;
  readonly #slicer: TimeSlicer;
  /** The paths that have not been read yet. */
  readonly #pending: string[];
  readonly #statsByInode = new Map<string, FileStat>();

  /** @param refusedPaths the absolute paths of the entries that cannot be shared */
  constructor(disk: Disk, slicer: TimeSlicer, refusedPaths: Iterable<string>) {
    this.#disk = disk;
    this.#slicer = slicer;
    this.#pending = [...refusedPaths];
  }

  /** Returns whether `file` is now a refused entry, or is inside one. */
  async includes(file: FileVersion): Promise<boolean> {
    while (this.#pending.length > 0) await this.#read(this.#pending.pop()!);
    const stat = this.#statsByInode.get(file.inode);
    // The creation time distinguishes the file from a new one that reuses its inode.
    return stat !== undefined && isSameCreationTime(stat.born, file.born);
  }

  async #read(path: string): Promise<void> {
    await this.#slicer.yieldIfDue();
    const stat = await this.#disk.stat(path).catch(ignoreDiskError);
    if (stat === undefined) return;
    this.#statsByInode.set(stat.inode, stat);
    if (stat.kind !== "directory") return;
    const entries = await this.#disk.list(path).catch(ignoreDiskError) ?? [];
    for (const { name } of entries) this.#pending.push(pathBelow(path, name));
  }
}
