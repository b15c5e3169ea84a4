import type { AnnouncedFile, Holder, Part } from "../sharing/mod.ts";

interface Growing {
  readonly name: string;
  /** Bytes of the whole file. */
  readonly size: number;
  readonly part: Part;
  /** Bytes that the tracker knows of. */
  told: number;
}

/** The parts of files that are being downloaded: others get them while the rest comes. */
export class SharedParts {
  readonly #holder: Holder;
  readonly #changed: (name?: string) => void;
  /** By file id. */
  readonly #parts = new Map<string, Growing>();

  /** @param changed is told of each name of which there is more, and without a name when others should know */
  constructor(holder: Holder, changed: (name?: string) => void) {
    this.#holder = holder;
    this.#changed = changed;
  }

  get names(): string[] {
    return [...this.#parts.values()].map(({ name }) => name);
  }

  /** The announcement of a name for the tracker. */
  announced(name: string): AnnouncedFile | undefined {
    for (const [fileId, part] of this.#parts) {
      if (part.name !== name || part.told === 0 || this.#holder.has(fileId)) continue;
      return { name, size: part.size, fileId, have: part.told };
    }
    return undefined;
  }

  /** Serves what is here of a file; undefined: no more. */
  share(
    { fileId, name, size }: Pick<AnnouncedFile, "fileId" | "name" | "size">,
    part: Part | undefined,
  ): void {
    const known = this.#parts.delete(fileId);
    this.#holder.sharePart(fileId, part);
    if (part !== undefined) {
      this.#parts.set(fileId, { name, size, part, told: 0 });
      this.grew(fileId);
    } else if (known) {
      this.#changed(name);
      this.#changed();
    }
  }

  /** Tells of it in eighths: every chunk would be too much for the tracker. */
  grew(fileId: string): void {
    const known = this.#parts.get(fileId);
    if (known === undefined) return;
    const { size, part, name } = known;
    const have = Math.min(size, part.count * part.manifest.chunkSize);
    const eighth = Math.floor(have / size * 8);
    if (have === 0 || known.told > 0 && eighth === Math.floor(known.told / size * 8)) return;
    known.told = have;
    this.#changed(name);
    this.#changed();
  }
}
