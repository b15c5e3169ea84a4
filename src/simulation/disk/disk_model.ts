// The in-memory file system of a simulated disk, including which data survives a crash.

import { StoreWriters } from "../../actors/store_writers.ts";
import type { DirectoryEntry, EntryKind, FileAttributes, FileStat } from "../../actors/mod.ts";
import { DiskError } from "../../actors/mod.ts";
import type { Draws } from "../draws.ts";
import {
  applyChange,
  applyJournalEntry,
  type Inode,
  type JournalEntry,
  parentOf,
  survivingPart,
  type UnsyncedChange,
} from "./changes.ts";
import type { CrashReport } from "./crash_report.ts";
import { FileContents, type GeneratedContent } from "./file_contents.ts";
import { keepSeenChanges, Observations } from "./observations.ts";

/** The file system features of a simulated disk. They cannot change during a run. */
export interface DiskFormat {
  /**
   * Whether names are case-insensitive and case-preserving, as on the default disks of macOS and
   * Windows. Default: `false`.
   */
  readonly ignoresCase?: boolean;
  /**
   * Whether the disk supports hard links. For example, exFAT and FAT32 do not. Without hard links,
   * `renameNew()` first creates an empty file at the new name, and a crash can leave that file
   * behind. Default: `true`.
   */
  readonly hardLinks?: boolean;
}

/** Options that decide which unsynced data a simulated disk loses in a crash. */
export interface CrashOptions {
  /**
   * An extra seed for the random choice of lost data. Change this value to make the crash lose a
   * different part of the unsynced data. By default, the choice depends on the seed of the run and
   * on the number of earlier crashes.
   */
  readonly draw?: number | string;
  /**
   * What happens to data that was not synced. `lost` discards all unsynced data, and `kept` keeps
   * all of it. `chance` randomly keeps or discards each write and each change to a directory entry,
   * such as a rename. Default: `chance`.
   */
  readonly unsynced?: "lost" | "kept" | "chance";
}

/** The `purpose` labels for `Draws.at`, which give a crash independent random decisions. */
const DRAW_JOURNAL = 0;
const DRAW_WRITE = 1;
const DRAW_CUT = 2;

/**
 * An in-memory file system that models data loss in a crash. A file's contents are durable once the
 * file is synced. A creation, removal or rename is durable once its folder is synced. Such
 * directory changes reach the disk in order, as in a journal. File writes can reach the disk in any
 * order, and only the first part of an unsynced write may survive.
 */
export class DiskModel {
  /** The actors that write to `ctx.store()` files on this file system. */
  readonly storeWriters: StoreWriters = new StoreWriters();
  readonly #now: () => number;
  readonly format: DiskFormat;
  #names = new Map<string, Inode>();
  #durable = new Map<string, Inode>();
  #journal: JournalEntry[] = [];
  readonly #observations: Observations;
  /**
   * Files and folders that are currently unreachable because of mounts. An entry holds either the
   * contents of an unmounted device (the key is the device name), or the contents of a folder that
   * a mount covers (the key is the folder's path).
   */
  readonly #unmounted = new Map<string, ReadonlyMap<string, Inode>>();
  #inodes = 0;
  #ticks = 0;
  #entryChanges = 0;
  /** Callbacks that receive the path of each change, but not the kind of change. */
  readonly watchers: Set<(path: string) => void> = new Set();

  /** @param now returns the wall clock time in milliseconds since 1970 */
  constructor(now: () => number, format: DiskFormat = {}) {
    this.#now = now;
    this.format = format;
    this.#observations = new Observations(format.ignoresCase === true);
    const top = this.#createInode("directory");
    this.#names.set("/", top);
    this.#durable.set("/", top);
  }

  // ------------------------------------------------------------ sharing

  /** Begins an operation on `path` in a shared folder. Test code has no `thread`. */
  access(path: string, thread: string | undefined): void {
    this.#observations.thread = thread;
    if (thread === undefined) return;
    if (this.#journal.length > 0) this.#observations.notePath(path);
    const inode = this.#names.get(this.storedPath(path));
    if (inode !== undefined) this.accessContents(inode);
  }

  /** Extends {@linkcode access} to an open file, whose path may have changed. */
  accessContents(inode: Inode): void {
    this.#observations.noteContents(inode);
  }

  /** What `thread` has only read no longer survives the crash of another thread. */
  threadExited(thread: string): void {
    this.#observations.forgetReads(thread, this.#journal, this.#names);
  }

  // ------------------------------------------------------------ reading

  /**
   * Returns `path` in the letter case in which the disk stores it. On a case-insensitive disk,
   * `/DATA/new.txt` becomes `/data/new.txt` if the folder `/data` exists.
   */
  storedPath(path: string): string {
    if (this.format.ignoresCase !== true || this.#names.has(path)) return path;
    const folded = path.toLowerCase();
    for (const stored of this.#names.keys()) {
      if (stored.length === path.length && stored.toLowerCase() === folded) return stored;
    }
    return this.#inStoredFolder(path);
  }

  /** Like `storedPath`, but leaves the last component unchanged. */
  #inStoredFolder(path: string): string {
    const end = path.lastIndexOf("/");
    return end <= 0 ? path : this.storedPath(path.slice(0, end)) + path.slice(end);
  }

  find(operation: string, path: string): Inode {
    const inode = this.#names.get(this.storedPath(path));
    if (inode !== undefined) return inode;
    throw new DiskError("ENOENT", operation, path);
  }

  has(path: string): boolean {
    return this.#names.has(this.storedPath(path));
  }

  /** The paths of all files, sorted in code-unit order. */
  files(): string[] {
    return [...this.#names].filter(([, { kind }]) => kind === "file").map(([path]) => path).sort();
  }

  requireFolder(operation: string, path: string): void {
    const { kind } = this.find(operation, path);
    if (kind !== "directory") throw new DiskError("ENOTDIR", operation, path);
  }

  file(operation: string, path: string): Inode {
    const inode = this.find(operation, path);
    if (inode.kind === "directory") throw new DiskError("EISDIR", operation, path);
    if (inode.kind === "symlink") throw new DiskError("ELOOP", operation, path);
    return inode;
  }

  readLink(path: string): string {
    const { kind, contents } = this.find("read link", path);
    if (kind !== "symlink") throw new DiskError("EINVAL", "read link", path);
    return new TextDecoder().decode(contents.toBytes());
  }

  list(path: string): DirectoryEntry[] {
    path = this.storedPath(path);
    this.requireFolder("list", path);
    this.#observations.noteListing(path);
    const entries: DirectoryEntry[] = [];
    for (const [each, { kind }] of this.#names) {
      if (each === "/" || parentOf(each) !== path) continue;
      entries.push({ name: each.slice(each.lastIndexOf("/") + 1), kind });
    }
    return entries.sort((a, b) => a.name < b.name ? -1 : 1);
  }

  /** The total size of all files, in bytes. */
  get used(): number {
    let bytes = 0;
    for (const { contents: { length } } of this.#names.values()) bytes += length;
    return bytes;
  }

  // ------------------------------------------------------------ writing

  create(path: string): Inode {
    path = this.storedPath(path);
    if (this.#names.has(path)) throw new DiskError("EEXIST", "open", path);
    this.requireFolder("open", parentOf(path));
    const inode = this.#createInode("file", path);
    this.#changeEntry(undefined, { path, inode });
    return inode;
  }

  link(from: string, to: string): void {
    const inode = this.file("link", from);
    to = this.storedPath(to);
    if (this.#names.has(to)) throw new DiskError("EEXIST", "link", to);
    this.requireFolder("link", parentOf(to));
    this.#changeEntry(undefined, { path: to, inode });
  }

  /** Creates a symlink. The model stores symlinks but never follows them. */
  makeLink(path: string, target: string): void {
    path = this.storedPath(path);
    if (this.#names.has(path)) throw new DiskError("EEXIST", "make link", path);
    this.requireFolder("make link", parentOf(path));
    const inode = this.#createInode("symlink", path);
    inode.durable = FileContents.of(new TextEncoder().encode(target));
    inode.contents = inode.durable.clone();
    this.#changeEntry(undefined, { path, inode });
  }

  /** The caller must not modify `bytes` afterwards. */
  write(inode: Inode, bytes: Uint8Array, at: number): void {
    this.#changeContents(inode, { at, bytes });
  }

  truncate(inode: Inode, size: number): void {
    this.#changeContents(inode, { size });
  }

  #changeContents(inode: Inode, change: UnsyncedChange): void {
    change.by = this.#observations.thread;
    inode.unsynced.push(change);
    this.#observations.noteContents(inode);
    applyChange(inode.contents, change);
    inode.ctime = this.#time();
    inode.mtime = inode.ctime;
  }

  /** Simulates bit rot by flipping one bit of the byte at offset `at`. Timestamps do not change. */
  decay(path: string, at: number): void {
    const inode = this.file("decay", path);
    const byte = new Uint8Array(1);
    if (inode.contents.read(byte, at) === 1) inode.contents.write(Uint8Array.of(byte[0]! ^ 1), at);
    inode.durable = inode.contents.clone();
  }

  touch(path: string, mtime: number): void {
    this.setAttributes(this.find("touch", path), { mtime });
    this.notifyWatchers(path);
  }

  setAttributes(
    inode: Inode,
    { mtime = inode.mtime, executable = inode.executable, mode }: FileAttributes,
  ): void {
    inode.mtime = mtime;
    inode.mode = mode ?? inode.mode;
    inode.executable = mode === undefined ? inode.executable || executable : (mode & 0o100) !== 0;
    inode.ctime = this.#time();
  }

  /** Makes the current contents of `inode` survive a crash, like `fsync`. */
  sync(inode: Inode): void {
    if (inode.unsynced.length === 0) return;
    inode.unsynced = [];
    inode.seen = undefined;
    inode.durable = inode.contents.clone();
  }

  /**
   * Renames a file, or a folder with its contents. An existing entry at `to` is replaced, unless it
   * is a non-empty folder, which is an error.
   *
   * @param noOverwrite whether any existing entry at `to` is an error
   */
  move(from: string, to: string, noOverwrite: boolean): void {
    const respelled = this.#inStoredFolder(to);
    [from, to] = [this.storedPath(from), this.storedPath(to)];
    const inode = this.find("rename", from);
    const existing = this.#names.get(to);
    if (noOverwrite && existing !== undefined) throw new DiskError("EEXIST", "rename", to);
    // A rename that must not overwrite fails for a folder. This matches the real disk, which
    // implements such a rename with a hard link, and folders cannot be hard-linked.
    if (noOverwrite && inode.kind === "directory") throw new DiskError("EPERM", "rename", from);
    this.requireFolder("rename", parentOf(to));
    if (inode === existing) {
      if (respelled !== from) this.#changeEntry(from, { path: respelled, inode });
      return;
    }
    if (noOverwrite && this.format.hardLinks === false) this.create(to);
    if (inode.kind !== "directory") {
      if (existing?.kind === "directory") throw new DiskError("EISDIR", "rename", to);
    } else if (to.startsWith(`${from}/`)) {
      throw new DiskError("EINVAL", "rename", to);
    } else if (existing !== undefined && this.list(to).length > 0) {
      throw new DiskError("ENOTEMPTY", "rename", to);
    }
    this.#changeEntry(from, { path: to, inode });
  }

  remove(path: string): void {
    path = this.storedPath(path);
    const inode = this.#names.get(path);
    if (inode === undefined) return;
    if (inode.kind === "directory") throw new DiskError("EISDIR", "remove", path);
    this.#changeEntry(path, undefined);
  }

  makeDirectory(path: string): void {
    path = this.storedPath(path);
    const existing = this.#names.get(path);
    if (existing?.kind === "directory") return;
    if (existing !== undefined) throw new DiskError("EEXIST", "make folder", path);
    this.makeDirectory(parentOf(path));
    this.#changeEntry(undefined, { path, inode: this.#createInode("directory", path) });
  }

  removeDirectory(path: string): void {
    path = this.storedPath(path);
    if (this.list(path).length > 0) throw new DiskError("ENOTEMPTY", "remove folder", path);
    this.#changeEntry(path, undefined);
  }

  /** Unmounts if `device` is `undefined`. As on real systems, watchers are not notified. */
  mount(path: string, device: string | undefined): void {
    path = this.storedPath(path);
    this.syncAll();
    const before = this.find("mount", path).device;
    const hidden = new Map<string, Inode>();
    for (const [each, inode] of this.#names) {
      if (each !== path && !each.startsWith(`${path}/`)) continue;
      hidden.set(each.slice(path.length), inode);
      this.#names.delete(each);
    }
    this.#unmounted.set(before ?? path, hidden);
    const shown = this.#unmounted.get(device ?? path) ??
      [["", { ...this.#createInode("directory"), device }] as const];
    for (const [below, inode] of shown) this.#names.set(`${path}${below}`, inode);
    this.#durable = new Map(this.#names);
  }

  /**
   * Syncs the folder `path`, so that the creations, removals and renames in it survive a crash. As
   * in a journaling file system, all earlier such changes in other folders become durable too.
   */
  syncDirectory(path: string): void {
    path = this.storedPath(path);
    this.requireFolder("sync folder", path);
    const isAffected = ({ removed, added }: JournalEntry): boolean =>
      (removed !== undefined && parentOf(removed) === path) ||
      (added !== undefined && parentOf(added.path) === path);
    this.#syncJournal(this.#journal.findLastIndex(isAffected) + 1);
  }

  /** Makes the first `count` entries of the journal durable. */
  #syncJournal(count: number): void {
    for (const each of this.#journal.splice(0, count)) applyJournalEntry(this.#durable, each);
    if (this.#journal.length === 0) this.#observations.forgetPaths();
  }

  #changeEntry(removed: string | undefined, added: JournalEntry["added"]): void {
    const by = this.#observations.thread;
    const renaming = { removed, added, by, serial: this.#observations.nextSerial() };
    this.#journal.push(renaming);
    applyJournalEntry(this.#names, renaming);
    for (const path of [removed, added?.path]) {
      if (path === undefined) continue;
      this.#observations.notePath(path);
      const folder = this.#names.get(parentOf(path));
      if (folder !== undefined) {
        folder.ctime = this.#now() + ++this.#entryChanges % 1_000 / 1_000;
        folder.mtime = folder.ctime;
      }
    }
    if (removed !== undefined) this.#notify(removed);
    if (added !== undefined) this.#notify(added.path);
  }

  notifyWatchers(path: string): void {
    this.#notify(this.storedPath(path));
  }

  #notify(path: string): void {
    for (const watcher of this.watchers) watcher(path);
  }

  /** Writes and syncs a file, and creates its parent folders. */
  put(path: string, content: Uint8Array | GeneratedContent): void {
    path = this.storedPath(path);
    this.makeDirectory(parentOf(path));
    const inode = this.#createInode("file", path);
    inode.contents = FileContents.of(content);
    inode.durable = inode.contents.clone();
    this.#changeEntry(undefined, { path, inode });
    this.syncAll();
  }

  /** Syncs the whole disk, so that its current state survives a crash. */
  syncAll(): void {
    this.#syncJournal(this.#journal.length);
    for (const inode of this.#names.values()) this.sync(inode);
  }

  /** Permanently deletes all files, and keeps the folders. */
  wipe(): void {
    for (const path of this.files()) this.#names.delete(path);
    this.#durable = new Map(this.#names);
    this.#journal = [];
  }

  // ------------------------------------------------------------ crashing

  get isUnsynced(): boolean {
    return this.#journal.length > 0 ||
      [...this.#names.values()].some(({ unsynced }) => unsynced.length > 0);
  }

  /**
   * Simulates a power failure. By default, `draws` decides which unsynced changes survive.
   *
   * @param thread the only thread that fails, so that the changes that others have seen remain
   * @param report receives the losses
   */
  crash(
    draws: Draws,
    { unsynced = "chance" }: CrashOptions = {},
    thread?: string,
    report?: CrashReport,
  ): void {
    if (unsynced === "kept") return this.syncAll();
    const part = unsynced === "lost" ? 0 : draws.at(0, DRAW_JOURNAL);
    this.#syncJournal(Math.floor(part * (this.#journal.length + 1)));
    this.#dropUnseenEntries(thread, report);
    let n = 0;
    for (const [path, inode] of this.#names) {
      if (inode.unsynced.length === 0) continue;
      const seen = keepSeenChanges(inode, thread, (witness) => report?.spareWrite(path, witness));
      if (seen === inode.unsynced.length) continue;
      for (const change of inode.unsynced.splice(0, seen)) applyChange(inode.durable, change);
      for (const change of inode.unsynced) {
        const rest = unsynced === "lost"
          ? undefined
          : survivingPart(change, draws.at(n, DRAW_WRITE), draws.at(n, DRAW_CUT));
        if (rest !== undefined) applyChange(inode.durable, rest);
        if (rest !== change) report?.addWrite(path, rest !== undefined);
        n++;
      }
      inode.unsynced = [];
      inode.seen = undefined;
      inode.contents = inode.durable.clone();
    }
  }

  /** Undoes the unsynced changes to names, unless a thread other than `thread` has seen them. */
  #dropUnseenEntries(thread: string | undefined, report: CrashReport | undefined): void {
    this.#observations.forgetPaths(thread);
    const kept = new Set(this.#observations.selectSeen(this.#journal));
    for (const entry of this.#journal) {
      if (!kept.has(entry)) report?.addEntry(entry);
      else if (thread !== undefined && entry.by === thread) {
        entry.by = undefined;
        if (entry.added?.inode.kind !== "file") continue;
        report?.spareEntry(entry.added.path, this.#observations.findWitness(entry));
      }
    }
    this.#journal = [...kept];
    this.#names = new Map(this.#durable);
    for (const each of this.#journal) applyJournalEntry(this.#names, each);
  }

  // ------------------------------------------------------------ times and numbers

  /** Differs for each change, as on a file system with a high-resolution clock. */
  #time(): number {
    return this.#now() + (++this.#ticks % 1_000) / 1_000;
  }

  #createInode(kind: EntryKind, path: string = "/"): Inode {
    const now = this.#time();
    return {
      kind,
      number: String(++this.#inodes),
      mtime: now,
      ctime: now,
      executable: false,
      mode: undefined,
      device: this.#names.get(parentOf(path))?.device,
      contents: new FileContents(),
      durable: new FileContents(),
      unsynced: [],
      seen: undefined,
    };
  }
}

export function statOf(inode: Inode): FileStat {
  const { kind, contents, mtime, ctime, number, executable, mode, device } = inode;
  return {
    kind,
    size: contents.length,
    mtime,
    ctime,
    inode: number,
    ...(executable && { executable }),
    ...(mode !== undefined && { mode }),
    ...(device !== undefined && { device }),
  };
}
