// Records which unsynced changes of a shared folder each thread has made or seen. The crash of
// another thread must not undo them, because a running thread never sees a disk go back in time.

import { type Inode, type JournalEntry, parentOf } from "./changes.ts";

export class Observations {
  /** The name of the thread whose operation is running. Test code and private disks have none. */
  thread: string | undefined;
  readonly #ignoresCase: boolean;
  #lastSerial = 0;
  /**
   * For each thread and path, the serial number of the latest journal entry when the thread last
   * used the path. A trailing slash stands for the list of a folder's entries.
   */
  readonly #uses = new Map<string, Map<string, number>>();

  constructor(ignoresCase: boolean) {
    this.#ignoresCase = ignoresCase;
  }

  /** Returns the serial number for a new journal entry. */
  nextSerial(): number {
    return ++this.#lastSerial;
  }

  /** Records that the current thread knows whether `path` and the folders above it exist. */
  notePath(path: string): void {
    if (this.thread === undefined) return;
    const uses = this.#uses.get(this.thread) ?? new Map<string, number>();
    this.#uses.set(this.thread, uses.set(this.#keyOf(path), this.#lastSerial));
  }

  /** Records that the current thread knows the entries of `folder`. */
  noteListing(folder: string): void {
    this.notePath(`${folder}/`);
  }

  /** Records that the current thread knows the contents of `inode`. */
  noteContents(inode: Inode): void {
    if (this.thread === undefined || inode.unsynced.length === 0) return;
    (inode.seen ??= new Map()).set(this.thread, inode.unsynced.length);
  }

  /** Forgets the paths that `thread` has used. Default: those of all threads. */
  forgetPaths(thread?: string): void {
    if (thread === undefined) this.#uses.clear();
    else this.#uses.delete(thread);
  }

  /** Returns the entries that any thread has seen, and the earlier entries that these depend on. */
  selectSeen(journal: readonly JournalEntry[]): JournalEntry[] {
    const lastUses = new Map<string, number>();
    const use = (path: string, serial: number): void => {
      for (const each of lineageOf(path)) {
        lastUses.set(each, Math.max(serial, lastUses.get(each) ?? 0));
      }
    };
    for (const uses of this.#uses.values()) for (const [path, serial] of uses) use(path, serial);
    // A rename or removal of a folder depends on the earlier changes inside it.
    const changedLater = new Set<string>();
    return journal.toReversed().filter(({ removed, added, serial }) => {
      const paths = [removed, added?.path].flatMap((path) => path ? [this.#keyOf(path)] : []);
      const isSeen = paths.some((path) =>
        [path, `${parentOf(path)}/`].some((key) => (lastUses.get(key) ?? 0) >= serial) ||
        lineageOf(path).some((each) => changedLater.has(each))
      );
      for (const path of isSeen ? paths : []) {
        use(path, serial);
        changedLater.add(path);
      }
      return isSeen;
    }).reverse();
  }

  #keyOf(path: string): string {
    return this.#ignoresCase ? path.toLowerCase() : path;
  }
}

/** Returns `path` and the folders above it, without the root. */
function lineageOf(path: string): string[] {
  return path === "/" ? [] : [path, ...lineageOf(parentOf(path))];
}
