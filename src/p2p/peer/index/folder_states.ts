// The findings of scans about each shared folder: its identity, and its offline or refused parts.

import { escapeName, type FileVersion, type RefusedEntry } from "../../sharing/mod.ts";

/** A shared folder, or a disk inside it, whose missing files do not count as deleted. */
export interface OfflineFolder {
  /** The cause and the remedy. */
  readonly why: string;
  /** See `Comparison.mismatch`. */
  readonly mismatch?: FileVersion | undefined;
  /** Set if the folder went offline because it was empty. */
  readonly wasEmpty?: true;
  /** Set while a restore may be running: the fewest missing files so far, and when the wait ends. */
  readonly restore?: { readonly missing: number; readonly until: number };
}

/** A name in a shared folder, with everything below it. `""` is the folder itself. */
export interface FolderPart {
  readonly folder: number;
  readonly name: string;
}

interface FolderState {
  /**
   * The directory's device, inode and creation time, used to distinguish a folder that the user
   * emptied from an unmounted disk. Set once a scan finds the directory non-empty, and cleared when
   * the directory becomes unavailable.
   */
  availableIdentity?: string | undefined;
  /** The `lineageOf()` the directory at the last scan that accepted it. */
  identity?: string | undefined;
  /** Whether the last scan indexed the folder's entire contents. */
  isComplete?: boolean;
  offline?: Map<string, OfflineFolder>;
  /** The relative names whose missing files the next scan must treat as deleted. */
  confirmed?: string[];
  refused?: Map<string, string>;
  hidden?: Set<string>;
}

/** See `SharedFolders`. */
interface FolderList {
  readonly numbers: readonly number[];
  only(number: number): string | undefined;
  configuredPath(number: number, name: string): string;
  partsAt(path: string): FolderPart[];
}

export class FolderStates {
  readonly #folders: FolderList;
  /** By folder number. */
  readonly #states: FolderState[] = [];

  constructor(folders: FolderList) {
    this.#folders = folders;
  }

  #stateOf(number: number): FolderState {
    return this.#states[number] ??= {};
  }

  /**
   * Returns the device, inode and creation time of a shared directory at the last scan, as one
   * string. Returns `undefined` if the directory was missing, or if it was empty and may be a mount
   * point without a disk.
   */
  availableIdentity(number: number): string | undefined {
    return this.#stateOf(number).availableIdentity;
  }

  /**
   * Returns a string that identifies the shared directory, also after a rename. Undefined before
   * the first scan, and for a single shared file.
   */
  identity(number: number): string | undefined {
    return this.#folders.only(number) === undefined ? this.#stateOf(number).identity : undefined;
  }

  setIdentity(number: number, identity: string | undefined): void {
    this.#stateOf(number).identity = identity;
  }

  /**
   * Records the directory identity that a scan found, and whether the scan indexed the entire
   * folder.
   */
  recordScan(number: number, availableIdentity: string | undefined, isComplete: boolean): void {
    Object.assign(this.#stateOf(number), { availableIdentity, isComplete });
  }

  /** If so, a name that is missing from the index is also missing from the folder. */
  isCompletelyIndexed(number: number): boolean {
    const { availableIdentity, isComplete } = this.#stateOf(number);
    return availableIdentity !== undefined && isComplete === true;
  }

  /** Returns the offline parts of a folder by relative name. `""` is the folder itself. */
  offline(number: number): Map<string, OfflineFolder> {
    return this.#stateOf(number).offline ??= new Map();
  }

  /** Returns why entries of a folder cannot be shared, by relative name. */
  refused(number: number): Map<string, string> {
    return this.#stateOf(number).refused ??= new Map();
  }

  /** Returns the relative names of the hidden entries that only the default rule leaves out. */
  hidden(number: number): Set<string> {
    return this.#stateOf(number).hidden ??= new Set();
  }

  /** Counts the hidden entries that are left out of the share at `path`, or of all shares. */
  countHidden(path?: string): number {
    const numbers = path === undefined
      ? this.#folders.numbers
      : this.#folders.partsAt(path).filter(({ name }) => name === "").map(({ folder }) => folder);
    return numbers.reduce((sum, number) => sum + this.hidden(number).size, 0);
  }

  /** Counts the entries of all folders that cannot be shared, and lists up to `limit` of them. */
  summarizeRefused(limit: number): { count: number; entries: RefusedEntry[] } {
    const entries: RefusedEntry[] = [];
    let count = 0;
    for (const number of this.#folders.numbers) {
      count += this.refused(number).size;
      for (const [name, why] of this.refused(number)) {
        if (entries.length === limit) break;
        entries.push({ name: escapeName(name), why });
      }
    }
    return { count, entries };
  }

  /** Returns the offline parts of all folders, by configured path. */
  listOffline(): [path: string, OfflineFolder][] {
    return this.#folders.numbers.flatMap((number) =>
      [...this.offline(number)].map((
        [name, offline],
      ): [string, OfflineFolder] => [this.#folders.configuredPath(number, name), offline])
    );
  }

  /** Whether a folder is offline only until the files of a rebuild or restore have arrived. */
  get isRestoring(): boolean {
    return this.listOffline().some(([, { restore }]) => restore !== undefined);
  }

  get warnings(): string[] {
    return this.listOffline().map(([path, { why }]) => `is not sharing ${path}: ${why}`);
  }

  /**
   * Makes the next scan treat files missing from `path` as deleted, except on nested disks.
   * Returns the parts of shared folders that `path` names. A missing path must be offline.
   */
  confirm(path: string, exists: boolean): FolderPart[] {
    const parts = this.#folders.partsAt(path)
      .filter(({ folder, name }) => exists || name !== "" && this.offline(folder).has(name));
    for (const { folder, name } of parts) {
      const state = this.#stateOf(folder);
      state.confirmed ??= [];
      state.confirmed.push(name);
    }
    return parts;
  }

  /** Returns the relative names that were confirmed since the last call. */
  takeConfirmed(number: number): Set<string> {
    return new Set(this.#stateOf(number).confirmed?.splice(0));
  }
}
