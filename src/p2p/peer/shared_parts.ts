// Offers the partial files of running downloads to other peers.

import type { ChunkServer, FileRecord, PartialDownload } from "../sharing/mod.ts";

interface SharedPart {
  readonly name: string;
  /** The size of the complete file, in bytes. */
  readonly size: number;
  readonly part: PartialDownload;
  /** The number of downloaded bytes that was last announced to the tracker. */
  announcedBytes: number;
}

/**
 * Shares the verified chunks of running downloads, so that other peers can fetch them before the
 * download completes.
 */
export class SharedParts {
  readonly #holder: ChunkServer;
  readonly #changed: (name?: string) => void;
  /** The partial files, by file ID. */
  readonly #parts = new Map<string, SharedPart>();

  /**
   * @param changed called with each name whose progress has changed, and without a name when the
   * changes should be announced
   */
  constructor(holder: ChunkServer, changed: (name?: string) => void) {
    this.#holder = holder;
    this.#changed = changed;
  }

  get names(): string[] {
    return [...this.#parts.values()].map(({ name }) => name);
  }

  /** Returns the record of the partial download of `name`, if there is one. */
  announced(name: string): FileRecord | undefined {
    for (const [fileId, part] of this.#parts) {
      if (part.name !== name || part.announcedBytes === 0 || this.#holder.has(fileId)) continue;
      return { name, size: part.size, fileId, have: part.announcedBytes };
    }
    return undefined;
  }

  /** Starts to serve the downloaded part of a file, or stops if `part` is `undefined`. */
  share(
    { fileId, name, size }: Pick<FileRecord, "fileId" | "name" | "size">,
    part: PartialDownload | undefined,
  ): void {
    const known = this.#parts.delete(fileId);
    this.#holder.sharePart(fileId, part);
    if (part !== undefined) {
      this.#parts.set(fileId, { name, size, part, announcedBytes: 0 });
      this.announceProgress(fileId);
    } else if (known) {
      this.#changed(name);
      this.#changed();
    }
  }

  /** Announces each eighth of the file. Announcing every chunk would overload the tracker. */
  announceProgress(fileId: string): void {
    const known = this.#parts.get(fileId);
    if (known === undefined) return;
    const { size, part, name } = known;
    const have = Math.min(size, part.count * part.manifest.chunkSize);
    const eighth = Math.floor(have / size * 8);
    if (
      have === 0 ||
      known.announcedBytes > 0 && eighth === Math.floor(known.announcedBytes / size * 8)
    ) return;
    known.announcedBytes = have;
    this.#changed(name);
    this.#changed();
  }
}
