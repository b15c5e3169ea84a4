// Decides whether files that are missing from a shared folder or a nested disk count as deleted.

import { ignoreDiskError } from "../../../../actors/disk.ts";
import {
  describeNonFile,
  type FileVersion,
  parentFoldersOf,
  pathBelow,
  type TimeSlicer,
} from "../../../sharing/mod.ts";
import type { OfflineFolder } from "../shared_folders.ts";
import type { ScanContext } from "./scan_recorder.ts";

/** A new directory is a copy of the old directory if it lacks at most this fraction of the files. */
export const MAX_MISSING_FRACTION = 0.5;

/** How long an incomplete copy stays offline after it first appears, and after each growth. */
const RESTORE_WAIT_MS = { appeared: 5_000, grew: 60_000 };

/** Checks one shared folder during one scan. Names are relative, and `""` is the folder itself. */
export class OfflineCheck {
  /** The names whose missing files the user has declared deleted. */
  readonly confirmed: ReadonlySet<string>;
  readonly #context: ScanContext;
  readonly #folder: number;
  readonly #slicer: TimeSlicer;
  readonly #offline: Map<string, OfflineFolder>;
  /** Caches whether each subfolder is offline, for the rest of this scan. */
  readonly #verdicts = new Map<string, boolean>();

  constructor(context: ScanContext, folder: number, slicer: TimeSlicer) {
    this.#context = context;
    this.#folder = folder;
    this.#slicer = slicer;
    this.#offline = context.folders.offline(folder);
    this.confirmed = context.folders.takeConfirmed(folder);
  }

  /** Returns whether the subfolder is offline, or a disk was mounted or unmounted there. */
  async needsRescan(name: string): Promise<boolean> {
    return this.#offline.has(name) || hasDiskChanged(this.#indexed(name), await this.#read(name));
  }

  /** Returns whether a subfolder is offline. `now` is undefined if the subfolder is missing. */
  async isOffline(name: string, now: FileVersion | undefined): Promise<boolean> {
    const was = this.#indexed(name);
    const maxFraction = was?.mounted && now?.mounted ? MAX_MISSING_FRACTION : 0;
    const cause = now?.mounted ? "another disk is mounted there" : "its disk is not mounted";
    // If the disk returns during the count, its files must not be credited to the bare mount point.
    const isOffline = hasDiskChanged(was, now) &&
      (await this.lacksFiles(name, maxFraction, cause) ||
        hasDiskChanged(now, await this.#read(name)));
    if (isOffline) this.#verdicts.set(name, true);
    else this.#offline.delete(name);
    return isOffline;
  }

  /** Like {@linkcode isOffline}, but also detects a disk that was ejected during the scan. */
  async isOfflineAfterScan(name: string): Promise<boolean> {
    if (this.#indexed(name)?.kind !== "folder") return false;
    if (!this.#verdicts.has(name)) {
      this.#verdicts.set(name, await this.isOffline(name, await this.#read(name)));
    }
    return this.#verdicts.get(name)!;
  }

  /**
   * Returns whether `name` lacks more than `maxFraction` of its indexed files, or may be in the
   * middle of a restore. If so, records the folder as offline.
   */
  async lacksFiles(name: string, maxFraction: number, cause: string): Promise<boolean> {
    if (this.confirmed.has(name)) return false;
    const { known, missing, progress } = await this.#count(name);
    if (missing === 0) return false;
    const { ctx: { clock }, folders, index } = this.#context;
    const [now, last] = [clock.now(), this.#offline.get(name)];
    // Earlier releases did not record the directory, so assume that it is unchanged.
    const isUpgrade = last === undefined && !index.directories.has(folders.path(this.#folder));
    let until = last?.until ?? now;
    if (last?.progress === undefined) until += isUpgrade ? 0 : RESTORE_WAIT_MS.appeared;
    else if (progress > last.progress) until = now + RESTORE_WAIT_MS.grew;
    const isCopy = missing <= known * maxFraction;
    if (isCopy && now >= until) return false;
    const path = quotePath(folders.configuredPath(this.#folder, name));
    const why = `it is offline, because ${cause} and it lacks ${missing} of ${known} files. ` +
      (isCopy ? "Wait until files stop arriving" : "Mount its disk or restore the files") +
      `, or delete the missing files from all followers with: share --confirm-deletions ${path}`;
    this.#offline.set(name, { why, progress, ...(isCopy && { until }) });
    return true;
  }

  /** Counts the indexed files below `top`, except those on other disks, which have their own check. */
  async #count(top: string): Promise<{ known: number; missing: number; progress: number }> {
    const { ctx: { disk }, folders, index } = this.#context;
    const [folder, prefix] = [this.#folder, top && `${top}/`];
    const isOtherDisk = (above: string): boolean =>
      above.length > top.length && this.#indexed(above)?.mounted === true;
    let [known, missing, progress] = [0, 0, 0];
    for (const { names, entry: { content, source } } of index.values()) {
      if (this.#slicer.isDue()) await this.#slicer.next();
      if (content === undefined || content.file.kind === "folder") continue;
      // If shared folders overlap, an offline file keeps its name in only one of them.
      const name = names[folder] ??
        (source || top === "" ? undefined : folders.nameIn(folder, content.file.path));
      if (!name?.startsWith(prefix) || parentFoldersOf(name).some(isOtherDisk)) continue;
      known++;
      const stat = await disk.stat(pathBelow(folders.path(folder), name)).catch(ignoreDiskError);
      if (stat === undefined) missing++;
      else progress += 1 + Math.min(stat.size, content.file.size);
    }
    if (missing === 0) return { known, missing, progress };
    // A restore can begin with a folder or a temporary file.
    const entries = await disk.list(folders.configuredPath(folder, top)).catch(ignoreDiskError);
    return { known, missing, progress: progress + Math.min(entries?.length ?? 0, known) };
  }

  #indexed(name: string): FileVersion | undefined {
    const { folders, index } = this.#context;
    return index.get(folders.pathIn(this.#folder, name))?.entry.content?.file;
  }

  async #read(name: string): Promise<FileVersion | undefined> {
    const { ctx: { disk }, folders } = this.#context;
    const path = folders.pathIn(this.#folder, name);
    const stat = await disk.stat(path).catch(ignoreDiskError);
    return stat && (await describeNonFile(disk, name, path, stat).catch(ignoreDiskError))?.file;
  }
}

/** Returns whether a disk was mounted, unmounted or exchanged. Disks can reuse a device number. */
function hasDiskChanged(was: FileVersion | undefined, now: FileVersion | undefined): boolean {
  if (was?.kind !== "folder" || !was.mounted && !now?.mounted) return false;
  return (["mounted", "device", "inode", "born"] as const).some((key) => was[key] !== now?.[key]);
}

/** Quotes an absolute path if the console would otherwise parse it incorrectly. */
function quotePath(path: string): string {
  const escaped = path.startsWith("/") ? path.replace(/["\\]/g, "\\$&") : path;
  return escaped !== path || /\s/.test(path) ? `"${escaped}"` : path;
}
