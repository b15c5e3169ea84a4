// Finds files in the trash by content, so that a renamed file need not be downloaded again.

import { LRUCache } from "lru-cache";
import { type HeldFile, MAX_FILES_PER_PEER } from "../../sharing/mod.ts";

/** A link in the list of the trashed files that have the same content. */
interface Entry {
  readonly held: HeldFile;
  older: Entry | undefined;
  newer: Entry | undefined;
}

/** A bounded cache of the files that recently moved to `.troupe/deleted`. */
export class TrashedContents {
  readonly #byPath: LRUCache<string, Entry>;
  readonly #newestByFileId = new Map<string, Entry>();

  /** @param maxFiles the limit above which the oldest files are evicted */
  constructor(maxFiles: number = MAX_FILES_PER_PEER) {
    // Unlike `max`, `maxSize` allocates no memory in advance.
    this.#byPath = new LRUCache({
      maxSize: maxFiles,
      sizeCalculation: () => 1,
      dispose: (entry) => this.#unlink(entry),
    });
  }

  /** Adds a file, in place of any earlier file at its path. */
  push(held: HeldFile): void {
    const { file: { path }, manifest: { fileId } } = held;
    const entry: Entry = { held, older: this.#newestByFileId.get(fileId), newer: undefined };
    if (entry.older !== undefined) entry.older.newer = entry;
    this.#newestByFileId.set(fileId, entry);
    this.#byPath.set(path, entry);
  }

  /** Returns the most recently trashed file with this content. The file may no longer exist. */
  peek(fileId: string): HeldFile | undefined {
    return this.#newestByFileId.get(fileId)?.held;
  }

  /** Like {@linkcode peek}, but also removes the file from the cache. */
  pop(fileId: string): HeldFile | undefined {
    const held = this.peek(fileId);
    if (held !== undefined) this.forget(held.file.path);
    return held;
  }

  /** Call this when the file at `path` has left the trash. */
  forget(path: string): void {
    this.#byPath.delete(path);
  }

  #unlink({ held: { manifest: { fileId } }, older, newer }: Entry): void {
    if (older !== undefined) older.newer = newer;
    if (newer !== undefined) newer.older = older;
    else if (older !== undefined) this.#newestByFileId.set(fileId, older);
    else this.#newestByFileId.delete(fileId);
  }
}
