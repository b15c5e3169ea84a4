// Detects file names that exist on a case-insensitive disk only with another spelling, such as
// `plan.txt` for `Plan.txt`.

import type { DirectoryEntry, Disk, EntryKind } from "../../../actors/mod.ts";

/**
 * The names in one folder, indexed to detect differences in letter case or Unicode normalization.
 */
export class FolderListing {
  readonly kinds: ReadonlyMap<string, EntryKind>;
  #folded: ReadonlySet<string> | undefined;

  constructor(entries: readonly DirectoryEntry[]) {
    this.kinds = new Map(entries.map(({ name, kind }) => [name, kind]));
  }

  /**
   * Returns whether the folder has `name` only in another spelling, such as `Plan.txt` for
   * `plan.txt`. Returns false if the listing has no spelling of `name`, because the file may have
   * been created after the listing.
   */
  isMisspelled(name: string): boolean {
    if (this.kinds.has(name)) return false;
    this.#folded ??= new Set([...this.kinds.keys()].map(fold));
    return this.#folded.has(fold(name));
  }
}

/**
 * Checks the spelling of names against the folder listing. After `plan.txt` is renamed to
 * `Plan.txt`, a case-insensitive disk still finds both. Each folder is listed at most once, so use
 * one instance per scan.
 */
export class NameCaseChecker {
  readonly #disk: Disk;
  readonly #listings = new Map<string, FolderListing>();
  readonly #ignoresCase = new Map<string, boolean>();

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /**
   * Whether `folder` has the entry `name` only in another spelling.
   *
   * @throws DiskError if the folder cannot be read
   */
  async isMisspelled(folder: string, name: string): Promise<boolean> {
    const ignoresCase = this.#ignoresCase.get(folder) ?? await this.#disk.ignoresCase?.(folder);
    this.#ignoresCase.set(folder, ignoresCase === true);
    return ignoresCase === true && (await this.#list(folder)).isMisspelled(name);
  }

  /** Returns the kind that the listing of `folder` has for `name`, if any. @throws DiskError */
  async listedKind(folder: string, name: string): Promise<EntryKind | undefined> {
    return (await this.#list(folder)).kinds.get(name);
  }

  async #list(folder: string): Promise<FolderListing> {
    const listing = this.#listings.get(folder) ?? new FolderListing(await this.#disk.list(folder));
    this.#listings.set(folder, listing);
    return listing;
  }
}

/** The form in which a case-insensitive disk compares names. macOS also ignores normalization. */
function fold(name: string): string {
  return name.normalize("NFC").toLowerCase();
}
