// Decides under which name other peers see each indexed file.

import type { Hashing } from "../../../actors/mod.ts";
import {
  type ChunkServer,
  type HeldFile,
  hexHashOf,
  type IndexEntry,
  isSafeAndNormalized,
  LargeMap,
  suffixedName,
  whyUnsafe,
} from "../../sharing/mod.ts";
import type { SharedFolders } from "./shared_folders.ts";

/** Returns the entry only if other peers may see it and `acceptsName` accepts one of its names. */
type OfferedEntryLookup = (
  path: string,
  acceptsName: (spelling: string) => boolean,
) => IndexEntry | undefined;

interface NameListener {
  /** Called with each name that may now refer to different content. */
  changed(name: string): void;
  /** Called with each file that has the name `name`, and its suffixed name if it needs one. */
  assigned(path: string, name: string, suffixed: string | null): void;
}

/** The shared names that have changed since a scan started. */
export interface NameChangeLog {
  /** The previously unused names that {@linkcode SharedNames.add} has shared. */
  readonly added: string[];
  /** The file ID that each other changed name had before its first change. */
  readonly previousIds: LargeMap<string | undefined>;
}

/**
 * Assigns each file the name under which other peers see it. Names that differ only in Unicode
 * normalization count as one name. If different files have the same name, a file in a shared folder
 * takes precedence over a download. The other files get a suffix, such as `report (3fa91c02).pdf`.
 */
export class SharedNames {
  readonly #holder: ChunkServer;
  readonly #folders: SharedFolders;
  readonly #hashing: Hashing;
  readonly #offered: OfferedEntryLookup;
  /**
   * The absolute path of each shared name that has no downloadable content, such as a folder, a
   * symlink or a file that is being hashed.
   */
  readonly #nonFilePaths = new LargeMap<string>();
  readonly #listener: NameListener;
  /** The names whose files are being scanned or hashed. */
  readonly #scanningNames = new Set<string>();
  /** The paths whose name on disk differs from the normalized shared name, by shared name. */
  readonly #alternateSpellings = new Map<string, Set<string>>();
  /** Maps a name that several files have to their suffixed names, such as `a (3fa91c02).pdf`. */
  readonly #suffixedNames = new Map<string, readonly string[]>();
  readonly #logs = new Set<NameChangeLog>();

  constructor(
    hashing: Hashing,
    holder: ChunkServer,
    folders: SharedFolders,
    offered: OfferedEntryLookup,
    listener: NameListener,
  ) {
    this.#holder = holder;
    this.#folders = folders;
    this.#hashing = hashing;
    this.#offered = offered;
    this.#listener = listener;
  }

  pathOf(name: string): string | undefined {
    return this.#nonFilePaths.get(name) ?? this.#holder.named(name)?.file.path;
  }

  /** Returns every path that could have `name`, in order of precedence. */
  pathsOf(name: string): string[] {
    const paths = this.#folders.pathsOf(name);
    const alternates = this.#alternateSpellings.get(name);
    // Insert the alternate spellings before the last path. That path is in the download folder,
    // which must keep the lowest precedence.
    if (alternates !== undefined) paths.splice(-1, 0, ...alternates);
    return paths;
  }

  /** Returns the shared names that are not servable files, such as folders and symlinks. */
  nonFileNames(): Iterable<string> {
    return this.#nonFilePaths.keys();
  }

  scanningNames(): Iterable<string> {
    return this.#scanningNames;
  }

  /** Starts to record which names change, until {@linkcode endLog} is called. */
  beginLog(): NameChangeLog {
    const log: NameChangeLog = { added: [], previousIds: new LargeMap() };
    this.#logs.add(log);
    return log;
  }

  endLog(log: NameChangeLog): void {
    this.#logs.delete(log);
  }

  /** Returns whether the name is safe, NFC-normalized and not in use. */
  isVacant(name: string): boolean {
    return this.#holder.named(name) === undefined && !this.#nonFilePaths.has(name) &&
      !this.#suffixedNames.has(name) && isSafeAndNormalized(name);
  }

  /**
   * Shares a file under its own name, which must not be in use. The caller must announce the file
   * to the tracker.
   *
   * @param logged whether running scans report the change in their results
   */
  add(shared: HeldFile, logged: boolean): void {
    this.#holder.share(shared);
    if (!logged) return;
    const { name } = shared.file;
    for (const log of this.#logs) if (!log.previousIds.has(name)) log.added.push(name);
  }

  /** Records `path` if its name on disk differs from its normalized shared name. */
  noteSpelling(name: string, path: string): void {
    const shared = this.#toSharedName(name);
    if (shared === name) return;
    const paths = this.#alternateSpellings.get(shared);
    if (paths === undefined) this.#alternateSpellings.set(shared, new Set([path]));
    else paths.add(path);
  }

  forgetSpelling(name: string, path: string): void {
    const shared = this.#toSharedName(name);
    const paths = this.#alternateSpellings.get(shared);
    if (paths?.delete(path) && paths.size === 0) this.#alternateSpellings.delete(shared);
  }

  /**
   * Recomputes which files are shared under a name, after an index entry with that name has
   * changed.
   *
   * @param logged whether running scans report the change in their results
   */
  updateName(spelling: string, logged: boolean = true): void {
    const name = this.#toSharedName(spelling);
    const entries = this.#findEntries(name);
    const others = distinctServableFiles(entries);
    const isFile = entries[0] === undefined || isServableFile(entries[0]);
    if (entries[0]?.state === "looking") this.#scanningNames.add(name);
    else this.#scanningNames.delete(name);
    if (isFile) this.#nonFilePaths.delete(name);
    else this.#nonFilePaths.set(name, chooseNonFile(entries).file.path);
    this.#share(name, isFile ? others.shift() : undefined, logged);
    const before = this.#suffixedNames.get(name) ?? [];
    const suffixed = others.map(({ manifest }) => withIdSuffix(name, manifest.fileId));
    for (const { content, file } of entries.filter(isServableFile)) {
      const at = others.findIndex(({ manifest }) => manifest.fileId === content!.manifest.fileId);
      this.#listener.assigned(file.path, name, suffixed[at] ?? null);
    }
    for (const old of before) if (!suffixed.includes(old)) this.#share(old, undefined, logged);
    for (const [i, other] of others.entries()) this.#share(suffixed[i]!, other, logged);
    if (suffixed.length > 0) this.#suffixedNames.set(name, suffixed);
    else this.#suffixedNames.delete(name);
  }

  /**
   * Returns the name under which a file is shared: its NFC form or, if the name is unsafe, a
   * placeholder such as `refused-<hash>` in the same folder.
   */
  #toSharedName(spelling: string): string {
    if (whyUnsafe(spelling) === undefined) return spelling.normalize("NFC");
    const hash = hexHashOf(this.#hashing, spelling);
    const folder = spelling.slice(0, spelling.lastIndexOf("/") + 1).normalize("NFC");
    const inFolder = `${folder}refused-${hash.slice(0, 16)}`;
    return whyUnsafe(inFolder) === undefined ? inFolder : inFolder.slice(folder.length);
  }

  /** Returns the entries in order of precedence: shared folders first, then downloads. */
  #findEntries(name: string): IndexEntry[] {
    const acceptsName = (spelling: string): boolean =>
      spelling === name || this.#toSharedName(spelling) === name;
    const entries: IndexEntry[] = [];
    for (const path of this.pathsOf(name)) {
      const entry = this.#offered(path, acceptsName);
      if (entry !== undefined && !entries.includes(entry)) entries.push(entry);
    }
    return entries;
  }

  /** Stops sharing the name if `shared` is `undefined`. */
  #share(name: string, shared: HeldFile | undefined, logged: boolean): void {
    const before = this.#holder.named(name);
    this.#listener.changed(name);
    if (before === undefined && shared === undefined) return;
    const fileId = before?.manifest.fileId;
    for (const { previousIds } of logged ? this.#logs : []) {
      if (!previousIds.has(name)) previousIds.set(name, fileId);
    }
    if (shared === undefined) this.#holder.unshare(name);
    else this.#holder.share({ file: { ...shared.file, name }, manifest: shared.manifest });
  }
}

/** Returns the name under which a file is shared while a namesake takes precedence. */
export function withIdSuffix(name: string, fileId: string): string {
  return suffixedName(name, idSuffixOf(fileId));
}

export function withoutIdSuffix(name: string, fileId: string): string {
  return name.replace(idSuffixOf(fileId), "");
}

function idSuffixOf(fileId: string): string {
  return ` (${fileId.slice(0, 8)})`;
}

/** Folders of one name are merged, so a readable folder must not hide that a part is missing. */
function chooseNonFile(entries: readonly IndexEntry[]): IndexEntry {
  const first = entries[0]!;
  return first.file.kind === "folder"
    ? entries.find(({ state }) => state === "refused") ?? first
    : first;
}

/** Only a hashed regular file has chunks to serve. */
function isServableFile({ state, file }: IndexEntry): boolean {
  return state === "known" && file.kind === undefined;
}

/** Returns the servable files among `entries`, without duplicate contents. */
function distinctServableFiles(entries: readonly IndexEntry[]): HeldFile[] {
  const files: HeldFile[] = [];
  for (const { content } of entries.filter(isServableFile)) {
    const { fileId } = content!.manifest;
    if (files.every(({ manifest }) => manifest.fileId !== fileId)) files.push(content!);
  }
  return files;
}
