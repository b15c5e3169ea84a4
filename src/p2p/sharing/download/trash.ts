// The trash, which keeps replaced and deleted downloads for a limited time and up to a total size.

import { type Clock, type Disk, DiskError } from "../../../actors/mod.ts";
import { ignoreDiskError } from "../../../actors/disk.ts";
import { ExistsError } from "../errors.ts";
import { DAY_MS, PRIVATE_FOLDER } from "../limits.ts";
import { joinName } from "../safe_name.ts";
import { pathBelow, splitPath } from "../scan/scan.ts";
import { makeParentFolders } from "./target.ts";
import { Semaphore } from "../throttles.ts";
import { TimeSlicer } from "../time_slicer.ts";

const RETENTION_DAYS = 30;

/** The trash keeps the day's first version of a name, and the latest ones. */
const MAX_VERSIONS_PER_DAY = 10;

/** The maximum total size of the trash, on a disk with plenty of space. */
const MAX_TOTAL_BYTES = 20 * 2 ** 30;

/** The trash may use this fraction of the disk space that would be free if it were empty. */
const MAX_DISK_FRACTION = 1 / 4;

/** A purge goes below the size limit, so that the next trashed file does not trigger another. */
const PURGE_TARGET_FRACTION = 0.9;

/** Freed in addition to a download's size, for its journal and for the file index. */
const SPARE_BYTES = 2 ** 16;

/** The name of a day's folder, such as `2026-03-14` or `2026-03-14 (2)`. */
const DAY_FOLDER = /^(\d{4}-\d\d-\d\d)(?: \(\d+\))?$/;

/** The folder for deleted files, relative to the download folder. */
export const TRASH_FOLDER: string = `${PRIVATE_FOLDER}/deleted`;

/** A report of the files that were removed from the trash early to free space. */
interface TrashPurge {
  readonly files: number;
  readonly bytes: number;
  readonly why: string;
}

interface TrashedFile {
  readonly path: string;
  readonly size: number;
  readonly day: string;
  /** When the file was last renamed or linked, in milliseconds since the Unix epoch. */
  readonly changedAt: number;
  /** Whether the file was deleted, not replaced, today or yesterday. It may be the last copy. */
  readonly isFreshDeletion: boolean;
}

/**
 * The trash folder `.troupe/deleted`. It has a subfolder for each day (UTC), such as `2026-03-14`,
 * and `2026-03-14 (2)` for the second version of a file on that day. In every method, `root` is the
 * real path of the download folder.
 */
export class Trash {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #onPurge: (purge: TrashPurge) => void;
  /** Called for each file that was purged or has expired. */
  readonly #onRemove: (path: string) => void;
  /** Keeps a purge from removing a folder into which a file is being moved. */
  readonly #lock = new Semaphore(1);
  /** The day, counted from the Unix epoch, on which expired files were last removed. */
  #expiredOn: number | undefined;
  /** An upper bound on the bytes that count towards the size limit. Undefined until measured. */
  #bytes: number | undefined;
  #newest: string | undefined;

  constructor(
    { disk, clock }: { readonly disk: Disk; readonly clock: Clock },
    onPurge: (purge: TrashPurge) => void = () => {},
    onRemove: (path: string) => void = () => {},
  ) {
    this.#disk = disk;
    this.#clock = clock;
    this.#onPurge = onPurge;
    this.#onRemove = onRemove;
  }

  /**
   * Keeps an old version of the file `name` in the trash. Returns the file's path in the trash, or
   * undefined if `store` returns `false`.
   *
   * @param size the file's size in bytes
   * @param store puts the file at the trash path that this method has chosen. Must fail with
   * `EEXIST` if that path is taken.
   * @throws DiskError, ExistsError
   */
  async keep(
    root: string,
    name: string,
    size: number,
    store: (path: string) => Promise<boolean | void>,
  ): Promise<string | undefined> {
    using _lock = await this.#lock.acquire(0);
    const disk = this.#disk;
    const top = pathBelow(root, TRASH_FOLDER);
    await disk.makeDirectory(pathBelow(root, PRIVATE_FOLDER), { isPrivate: true });
    await disk.makeDirectory(top);
    const today = formatDay(this.#clock.wall());
    const keptAs = (version: number): string =>
      `${version === 1 ? today : `${today} (${version})`}/${name}`;
    for (let version = 1;; version++) {
      const path = joinName(top, keptAs(version));
      try {
        await makeParentFolders(disk, top, keptAs(version));
        if (version === MAX_VERSIONS_PER_DAY && (await disk.stat(path))?.kind === "file") {
          await this.#dropSecondVersion((version) => joinName(top, keptAs(version)));
        }
        if (await store(path) === false) return undefined;
        if (this.#bytes !== undefined) this.#bytes += size;
        this.#newest = path;
        return path;
      } catch (error) {
        const isTaken = error instanceof ExistsError ||
          error instanceof DiskError && ["EEXIST", "EISDIR"].includes(error.code);
        if (!isTaken || version === 2 * MAX_VERSIONS_PER_DAY) throw error;
      }
    }
  }

  /** Frees a slot by deleting the day's second version, and moving each later one down by one. */
  async #dropSecondVersion(pathOf: (version: number) => string): Promise<void> {
    const disk = this.#disk;
    const paths: string[] = [];
    for (let version = 2; version <= MAX_VERSIONS_PER_DAY; version++) {
      // Skip a path that is occupied by a folder with the same name.
      if ((await disk.stat(pathOf(version)))?.kind === "file") paths.push(pathOf(version));
    }
    await disk.remove(paths[0]!);
    for (let i = 1; i < paths.length; i++) await disk.renameNew(paths[i]!, paths[i - 1]!);
  }

  /**
   * Removes expired files, and the oldest files if the total size is above the limit. The most
   * recently kept file and fresh deletions stay. Ignores disk errors, which only waste space.
   */
  async trim(root: string): Promise<void> {
    using _lock = await this.#lock.acquire(0);
    await this.#expire(root).catch(ignoreDiskError);
    const free = await this.#disk.freeSpace(root).catch(ignoreDiskError) ?? Infinity;
    const limitFor = (bytes: number): number =>
      Math.min(MAX_TOTAL_BYTES, (free + bytes) * MAX_DISK_FRACTION);
    if (this.#bytes !== undefined && this.#bytes <= limitFor(this.#bytes)) return;
    const files = (await this.#measure(root)).filter((file) => !file.isFreshDeletion);
    const bytes = this.#bytes!;
    if (bytes <= limitFor(bytes)) return;
    const excess = bytes - limitFor(bytes) * PURGE_TARGET_FRACTION;
    const older = files.filter(({ path }) => path !== (this.#newest ?? files.at(-1)!.path));
    await this.#purge(root, older, excess, "the folder reached its size limit");
  }

  /**
   * Removes the oldest files until the disk has `needed` free bytes. Removes nothing if all files
   * together would not free enough. Returns whether any file was removed.
   */
  async makeRoom(root: string, needed: number): Promise<boolean> {
    using _lock = await this.#lock.acquire(0);
    const shortage = needed - (await this.#disk.freeSpace(root).catch(ignoreDiskError) ?? 0);
    const files = await this.#measure(root);
    if (shortage > totalSize(files)) return false;
    const bytes = Math.max(0, shortage) + SPARE_BYTES;
    return await this.#purge(root, files, bytes, "a download needed the space");
  }

  /** Removes the empty parent folders of `path`, after that file has left the trash. */
  async prune(root: string, path: string): Promise<void> {
    using _lock = await this.#lock.acquire(0);
    await this.#prune(root, path);
  }

  /** The caller must hold the lock. */
  async #prune(root: string, path: string): Promise<void> {
    const top = pathBelow(root, TRASH_FOLDER);
    for (let { folder } = splitPath(path); folder.length > top.length;) {
      if (!await this.#disk.removeDirectory?.(folder).then(() => true, ignoreDiskError)) return;
      folder = splitPath(folder).folder;
    }
  }

  /** Stops when `wanted` bytes are freed, and returns whether any file was deleted. */
  async #purge(
    root: string,
    oldestFirst: readonly TrashedFile[],
    wanted: number,
    why: string,
  ): Promise<boolean> {
    const slicer = new TimeSlicer(this.#clock);
    let [files, bytes] = [0, 0];
    for (const { path, size, isFreshDeletion } of oldestFirst) {
      if (bytes >= wanted) break;
      await slicer.yieldIfDue();
      if (!await this.#disk.remove(path).then(() => true, ignoreDiskError)) continue;
      this.#onRemove(path);
      await this.#prune(root, path);
      files++;
      bytes += size;
      if (!isFreshDeletion) this.#bytes! -= size;
    }
    if (files > 0) this.#onPurge({ files, bytes, why });
    return files > 0;
  }

  /** Lists the trashed files, oldest first but fresh deletions last, and updates `#bytes`. */
  async #measure(root: string): Promise<TrashedFile[]> {
    const disk = this.#disk;
    const files: TrashedFile[] = [];
    const slicer = new TimeSlicer(this.#clock);
    const yesterday = this.#clock.wall() - DAY_MS;
    const visit = async (folder: string, day: string, original: string): Promise<void> => {
      for (const { name, kind } of await disk.list(folder).catch(ignoreDiskError) ?? []) {
        const path = pathBelow(folder, name);
        if (kind === "directory") await visit(path, day, pathBelow(original, name));
        const stat = kind === "file" ? await disk.stat(path).catch(ignoreDiskError) : undefined;
        if (stat !== undefined) {
          const isFreshDeletion = day >= formatDay(yesterday) &&
            (await disk.stat(pathBelow(original, name)).catch(ignoreDiskError))?.kind !== "file";
          files.push({ path, size: stat.size, day, changedAt: stat.ctime ?? 0, isFreshDeletion });
        }
        await slicer.yieldIfDue();
      }
    };
    for (const { path, day } of await this.#listDays(root)) await visit(path, day, root);
    this.#bytes = totalSize(files.filter((file) => !file.isFreshDeletion));
    return files.sort((a, b) =>
      Number(a.isFreshDeletion) - Number(b.isFreshDeletion) ||
      (a.day === b.day ? a.changedAt - b.changedAt : a.day < b.day ? -1 : 1)
    );
  }

  async #listDays(root: string): Promise<{ path: string; day: string }[]> {
    const top = pathBelow(root, TRASH_FOLDER);
    return (await this.#disk.list(top).catch(ignoreDiskError) ?? []).flatMap(({ name, kind }) => {
      const day = kind === "directory" ? DAY_FOLDER.exec(name)?.[1] : undefined;
      return day === undefined ? [] : { path: pathBelow(top, name), day };
    });
  }

  /** Removes the days that are past the retention period. Runs at most once a day. */
  async #expire(root: string): Promise<void> {
    const now = this.#clock.wall();
    const today = Math.floor(now / DAY_MS);
    if (this.#expiredOn === today) return;
    this.#expiredOn = today;
    this.#bytes = undefined;
    for (const { path, day } of await this.#listDays(root)) {
      if (day >= formatDay(now - RETENTION_DAYS * DAY_MS)) continue;
      await this.#removeTree(path, new TimeSlicer(this.#clock));
    }
  }

  async #removeTree(folder: string, slicer: TimeSlicer): Promise<void> {
    for (const { name, kind } of await this.#disk.list(folder)) {
      const path = pathBelow(folder, name);
      await (kind === "directory" ? this.#removeTree(path, slicer) : this.#disk.remove(path));
      if (kind === "file") this.#onRemove(path);
      await slicer.yieldIfDue();
    }
    await this.#disk.removeDirectory?.(folder);
  }
}

function totalSize(files: readonly TrashedFile[]): number {
  return files.reduce((sum, { size }) => sum + size, 0);
}

/** Formats a time in milliseconds since the Unix epoch as a UTC date, such as `2026-03-14`. */
function formatDay(time: number): string {
  return new Date(time).toISOString().slice(0, 10);
}
