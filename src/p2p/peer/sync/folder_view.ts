// The remote side of a folder download: the files in the tracker's index that the request selects.

import {
  compileGlob,
  compileIgnorePatterns,
  foldName,
  type IsIgnored,
  isRefusedFolder,
  isWindowsPath,
  MAX_FILES_PER_PEER,
  normalizeName,
  type Origin,
  parentFoldersOf,
} from "../../sharing/mod.ts";
import type { DownloadContext } from "../download/download_context.ts";
import { DOWNLOAD_FOLDER_NUMBER } from "../index/shared_folders.ts";
import type { FolderRequest, Found } from "../protocol.ts";
import { FolderMirror } from "../tracker/folder_mirror.ts";
import { filterByHolder } from "../download/resolve_version.ts";
import type { RemoteState } from "./plan.ts";
import { type Suppliers, TAKEN_OVER } from "./suppliers.ts";

/**
 * The interval between searches for a folder whose name differs only in whitespace characters. The
 * search runs only while the requested folder has no entries.
 */
const RESPELL_INTERVAL_MS = 10_000;

/** Returns the normalized name with a trailing slash, or `""` if `folder` selects all files. */
export function prefixOf(folder: string): string {
  const name = folder.replace(/\/+$/, "").normalize("NFC");
  return name === "" ? "" : `${name}/`;
}

/** The files that a {@linkcode FolderRequest} selects, as the tracker knows them. */
export class FolderView implements RemoteState, Suppliers {
  /**
   * The folder's name with a trailing slash, in the exact spelling of the peer that shares it. An
   * empty string selects all files.
   */
  prefix: string;
  readonly #context: DownloadContext;
  readonly #request: FolderRequest;
  readonly #isIgnored: IsIgnored | undefined;
  readonly #glob: ReturnType<typeof compileGlob> | undefined;
  /** The ancestor folders of the files that match the request's glob pattern. */
  readonly #matchedFolders = new Set<string>();
  /** The shared folders that have taken over copies, by the former and the new `Origin.by`. */
  readonly #successors = new Map<string, Map<string, Origin>>();
  #mirror: FolderMirror;
  #respelledAt = -Infinity;
  /**
   * A cache for `hasSource()`: the name of one entry in the folder that is available from its owner
   * or from the source peer that the user chose. `null` means that there is no such entry.
   * `undefined` means that the cache must be recomputed.
   */
  #sourced: string | null | undefined;

  constructor(context: DownloadContext, request: FolderRequest) {
    const { folder, matching, ignore = [] } = request;
    this.#context = context;
    this.#request = request;
    this.prefix = prefixOf(folder);
    this.#mirror = this.#createMirror();
    this.#isIgnored = ignore.length > 0 ? compileIgnorePatterns(ignore) : undefined;
    this.#glob = matching === undefined ? undefined : compileGlob(foldName(matching));
  }

  get listed(): boolean {
    return this.#mirror.listed;
  }

  /** Why the folder may have files that no peer lists, if it may. */
  get whyIncomplete(): string | undefined {
    const { holder } = this.#request;
    const owner = this.#mirror.ownersOfOfflineShares.find((id) => id === (holder ?? id));
    if (owner !== undefined && this.prefix === "") return `a shared folder of ${owner} is offline`;
    if (!this.#mirror.isTruncated) return undefined;
    return `an owner is still scanning, or has more than ${MAX_FILES_PER_PEER} files`;
  }

  /** The running peers whose files are not all known yet. */
  get unannouncedPeers(): readonly string[] {
    return this.#mirror.missing;
  }

  versions(name: string): readonly Found[] {
    const listed = this.#mirror.versions(name);
    const versions = this.#successors.size === 0
      ? listed
      : listed.map((each): Found => this.#isLeftBehind(each) ? { ...each, gone: true } : each);
    if (name.startsWith(this.prefix)) return versions;
    // Here, `name` is the synced folder itself or one of its ancestors. Ignore any regular file
    // with that name, because it is not part of the folder.
    return versions.filter(({ kind }) => kind === "folder" || kind === "refused");
  }

  /** Returns whether a copy came from a former supplier, and the successor has deleted the file. */
  #isLeftBehind({ name, copy, origin }: Found): boolean {
    if (copy !== true || origin === undefined) return false;
    const successors = [...this.#successors.get(origin.by)?.values() ?? []];
    return successors.some((successor) => this.isDeleted(name, { ...successor, n: TAKEN_OVER }));
  }

  noteSuccessor(former: string, successor: Origin): void {
    const known = this.#successors.get(former) ?? new Map<string, Origin>();
    this.#successors.set(former, known.set(successor.by, successor));
  }

  isDeleted(name: string, origin: Origin): boolean {
    return this.#mirror.isDeleted(name, origin);
  }

  needsConfirmation(name: string, origin: Origin): boolean {
    return this.#mirror.needsConfirmation(name, origin);
  }

  isOnline(origin: Origin): boolean {
    return this.#mirror.isOnline(origin);
  }

  ownerOf(origin: Origin): string | undefined {
    return this.#mirror.ownerOf(origin);
  }

  isWithdrawn(origin: Origin): boolean {
    return this.#mirror.isWithdrawn(origin);
  }

  originals(name: string): readonly Found[] {
    return filterByHolder(this.#request.holder, this.contains(name) ? this.versions(name) : [])
      .filter(({ copy, origin }) => copy !== true && origin !== undefined);
  }

  findAnyOrigin(): Origin | undefined {
    const name = this.#findName((each) => this.originals(each).length > 0);
    return name === undefined ? undefined : this.originals(name)[0]!.origin;
  }

  hasSource(): boolean {
    const { holder } = this.#request;
    const isSourced = (name: string): boolean =>
      this.contains(name) &&
      filterByHolder(holder, this.versions(name))
        .some(({ copy, kind }) => (copy !== true || holder !== undefined) && kind !== "refused");
    if (this.#sourced === null) return false;
    if (this.#sourced === undefined || !isSourced(this.#sourced)) {
      this.#sourced = this.#findName(isSourced) ?? null;
    }
    return this.#sourced !== null;
  }

  /** Returns whether `name` is the folder or is inside it. */
  contains(name: string): boolean {
    return name.startsWith(this.prefix) || `${name}/` === this.prefix;
  }

  /**
   * Fetches the tracker's changes and returns the changed names.
   *
   * @throws NoTrackerError
   */
  async refresh(): Promise<Set<string>> {
    let changed = await this.#mirror.refresh();
    if (await this.#respell()) changed = await this.#mirror.refresh();
    if (changed.size > 0 && this.#sourced === null) this.#sourced = undefined;
    return changed;
  }

  /**
   * Filters `names` in place with the request's glob and ignore patterns. Also adds the parent
   * folders of matching files, the first time that each folder is needed.
   *
   * @param isLocalFolder returns whether a name that no peer has is a folder locally
   * @param yieldIfDue awaited for each name, to yield the thread
   */
  async select(
    names: Set<string>,
    isLocalFolder: (name: string) => boolean,
    yieldIfDue: () => Promise<void> | undefined,
  ): Promise<void> {
    const [isIgnored, glob] = [this.#isIgnored, this.#glob];
    if (isIgnored === undefined && glob === undefined) return;
    const folders: string[] = [];
    for (const name of names) {
      await yieldIfDue();
      const versions = this.versions(name);
      const isFolder = versions.length === 0
        ? isLocalFolder(name)
        : versions.every(({ kind, gone }) => kind === "folder" || gone === true) &&
          versions.some(({ kind }) => kind === "folder");
      const realName = versions[0]?.shown ?? name;
      // The files in a folder that its owner cannot share are unknown, so any of them may match.
      const hidesFiles = versions.some(isRefusedFolder);
      const relative = `${realName.slice(this.prefix.length)}${isFolder || hidesFiles ? "/" : ""}`;
      if (name.startsWith(this.prefix) && isIgnored?.(relative)) names.delete(name);
      else if (glob === undefined || hidesFiles && this.#mayMatchBelow(realName)) continue;
      else if (isFolder) folders.push(name);
      else if (!glob.matches(foldName(realName))) names.delete(name);
      else {
        for (const folder of parentFoldersOf(name)) {
          if (!this.#matchedFolders.has(folder)) names.add(folder);
          this.#matchedFolders.add(folder);
        }
      }
    }
    for (const folder of folders) if (!this.#matchedFolders.has(folder)) names.delete(folder);
  }

  /** Returns `false` if the pattern begins with a path that leads away from `folder`. */
  #mayMatchBelow(folder: string): boolean {
    const pattern = foldName(this.#request.matching!);
    if (!pattern.includes("/")) return true;
    const [start, path] = [pattern.split(/[*?]/, 1)[0]!, `${foldName(folder)}/`];
    return start.startsWith(path) || path.startsWith(start);
  }

  /**
   * If the folder has no entries, switches to a folder whose name differs only in the kind of
   * whitespace, such as a no-break space. Returns whether the prefix has changed.
   */
  async #respell(): Promise<boolean> {
    const { ctx: { clock }, finder } = this.#context;
    const isDue = clock.now() - this.#respelledAt >= RESPELL_INTERVAL_MS;
    if (!/\s/.test(this.prefix) || !isDue) return false;
    if (this.#findName((name) => this.contains(name)) !== undefined) return false;
    if (this.listed) this.#respelledAt = clock.now();
    const { found } = await finder.find(this.#request.folder, () => true);
    const alike = found.find(({ name }) =>
      normalizeName(name).startsWith(normalizeName(this.prefix))
    );
    if (alike === undefined || alike.name.startsWith(this.prefix)) return false;
    this.prefix = alike.name.slice(0, this.prefix.length);
    this.#mirror = this.#createMirror();
    return true;
  }

  #findName(matches: (name: string) => boolean): string | undefined {
    for (const name of this.#mirror.names()) if (matches(name)) return name;
    return undefined;
  }

  #createMirror(): FolderMirror {
    const root = this.#context.sharedFiles.folders.root(DOWNLOAD_FOLDER_NUMBER);
    const remember = this.#request.follow === true;
    const ignoresUnportableMoves = isWindowsPath(root);
    return new FolderMirror(this.#context, this.prefix, { remember, ignoresUnportableMoves });
  }
}
