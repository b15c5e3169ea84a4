// Finds files in the trash by content, so that a renamed file need not be downloaded again.

import { LRUCache } from "lru-cache";
import { type HeldFile, MAX_FILES_PER_PEER } from "../../sharing/mod.ts";

/** An immutable stack of the trashed files that have the same content. */
interface Stack {
  readonly newest: HeldFile;
  readonly older: Stack | undefined;
  readonly size: number;
}

/** A bounded cache of the files that recently moved to `.troupe/deleted`, keyed by file ID. */
export class TrashedContents {
  readonly #stacks: LRUCache<string, Stack>;

  /** @param maxFiles the limit above which the least recently used contents are evicted */
  constructor(maxFiles: number = MAX_FILES_PER_PEER) {
    this.#stacks = new LRUCache({ maxSize: maxFiles, sizeCalculation: ({ size }) => size });
  }

  push(file: HeldFile): void {
    const { fileId } = file.manifest;
    const stack = this.#stacks.get(fileId);
    const older = stack !== undefined && stack.size < this.#stacks.maxSize ? stack : undefined;
    this.#stacks.set(fileId, { newest: file, older, size: (older?.size ?? 0) + 1 });
  }

  /** Returns the most recently trashed file with this content. The file may no longer exist. */
  peek(fileId: string): HeldFile | undefined {
    return this.#stacks.get(fileId)?.newest;
  }

  /** Like {@linkcode peek}, but also removes the file from the cache. */
  pop(fileId: string): HeldFile | undefined {
    const stack = this.#stacks.get(fileId);
    if (stack?.older === undefined) this.#stacks.delete(fileId);
    else this.#stacks.set(fileId, stack.older);
    return stack?.newest;
  }
}
