// Finds the hashes of a file by its inode, so that a renamed file is not hashed again.

import type { Clock } from "../../../actors/mod.ts";
import { type FileVersion, type HashedContent, LargeMap } from "../../sharing/mod.ts";

/** How long the hashes of a vanished file are kept, in case it was only renamed. */
const RENAME_WINDOW_MS = 60_000;

/** The hashes of all indexed files and of recently removed files, by inode. */
export class RenameCache {
  readonly #clock: Clock;
  /** The most recently hashed content of each inode. */
  readonly #contentsByInode = new LargeMap<HashedContent>();
  /** The hashes of recently removed or replaced files, with the time of removal, oldest first. */
  readonly #removedContents = new Map<HashedContent, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The hashes may be from another path with the same inode. */
  find({ inode }: FileVersion): HashedContent | undefined {
    return this.#contentsByInode.get(inode);
  }

  add(content: HashedContent): void {
    this.#contentsByInode.set(content.file.inode, content);
  }

  /** Keeps the hashes of a removed or replaced file for a while, and discards expired hashes. */
  retire(content: HashedContent | undefined): void {
    const now = this.#clock.now();
    for (const [old, since] of this.#removedContents) {
      if (now - since < RENAME_WINDOW_MS) break;
      this.#removedContents.delete(old);
      if (this.#contentsByInode.get(old.file.inode) === old) {
        this.#contentsByInode.delete(old.file.inode);
      }
    }
    if (content !== undefined && content.file.kind === undefined) {
      this.#removedContents.set(content, now);
    }
  }
}
