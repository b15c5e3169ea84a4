// Finds the changes that the system never told of: it drops news, and sends none of mounts.
import type { ActorContext, FileStat } from "../actor/mod.ts";
import type { Entry } from "../sharing/mod.ts";
import { isSameVersion, pathBelow, PRIVATE_FOLDER, showsWrites, Turns } from "../sharing/mod.ts";
import type { FileIndex } from "./file_index.ts";
import { identityOf, passDisk } from "./look_at_folders.ts";
import type { SharedFolders } from "./shared_folders.ts";
import { DOWNLOADS } from "./shared_folders.ts";

/** Milliseconds within which a folder may change again without getting another date. */
const TICK_MS = 2_000;

/** A folder as a round found it. */
interface Listed {
  readonly identity: string | undefined;
  /** Its date when its names were read; undefined where that says nothing. */
  readonly mtime: number | undefined;
}

/** Goes round the index and asks the disk for the facts of each entry; reads the names only of folders whose date has changed. */
export class MissedChanges {
  readonly #ctx: ActorContext;
  readonly #folders: SharedFolders;
  readonly #index: FileIndex;
  /** By path. */
  #listed = new Map<string, Listed>();

  constructor(ctx: ActorContext, folders: SharedFolders, index: FileIndex) {
    this.#ctx = ctx;
    this.#folders = folders;
    this.#index = index;
  }

  /** Tells `differs` each path that is not as the index has it. Gives whether a folder may be among them that nobody watches. */
  async round(differs: (path: string) => void): Promise<boolean> {
    const { disk, clock, signal } = this.#ctx;
    const folders = this.#folders;
    const listed = new Map<string, Listed>();
    const turns = new Turns(clock);
    let unwatched = false;
    const inFolder = async (path: string, stat: FileStat | undefined): Promise<void> => {
      const before = this.#listed.get(path);
      const isFresh = stat === undefined || Math.abs(clock.wall() - stat.mtime) < TICK_MS;
      const now = { identity: stat && identityOf(stat), mtime: isFresh ? undefined : stat.mtime };
      listed.set(path, now);
      if (before !== undefined && before.identity !== now.identity) {
        unwatched = true;
        return differs(path);
      }
      if (stat === undefined || now.mtime !== undefined && now.mtime === before?.mtime) return;
      for (const { name } of await disk.list(path).catch(passDisk) ?? []) {
        const below = pathBelow(path, name);
        const state = this.#index.get(below)?.entry.state;
        if (name !== PRIVATE_FOLDER && (state ?? "gone") === "gone") differs(below);
        await turns.pass();
      }
    };
    for (const folder of folders.numbers) {
      if (folder === DOWNLOADS || folders.only(folder) !== undefined) continue;
      const real = await disk.realPath(folders.path(folder)).catch(passDisk);
      const stat = real === undefined ? undefined : await disk.stat(real).catch(passDisk);
      const isOther = (stat && identityOf(stat)) !== folders.held(folder);
      if (isOther) differs(folders.root(folder));
      unwatched ||= isOther &&
        (folders.held(folder) !== undefined || !this.#listed.has(folders.root(folder)));
      await inFolder(folders.root(folder), stat);
    }
    for (const place of this.#index.values()) {
      if (signal.aborted) break;
      const { path, kind } = place.entry.file;
      const stat = await disk.stat(path).catch(passDisk);
      const isShared = place.names.some((name, at) => name !== undefined && at !== DOWNLOADS);
      if (!isAsSeen(place.entry, stat)) {
        differs(path);
        unwatched ||= isShared && stat?.kind === "directory" && place.entry.state === "known";
      }
      if (isShared && kind === "folder") await inFolder(path, stat);
      await turns.pass();
    }
    this.#listed = listed;
    return unwatched;
  }
}

/** Whether another look would find nothing new. */
export function isAsSeen({ state, file, content }: Entry, now: FileStat | undefined): boolean {
  if (now === undefined) {
    return state === "gone" || state === "refused" && content !== undefined && file.inode !== "";
  }
  if (state === "gone" || now.inode !== file.inode || now.mode !== file.mode) return false;
  if (now.kind === "directory") return state === "known" && now.device === file.device;
  if (now.kind !== "file") return now.mtime === file.mtime;
  if (state === "refused" && content?.damaged === undefined) return false;
  return isSameVersion(file, now) && (state !== "known" || showsWrites(content!));
}
