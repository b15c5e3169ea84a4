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

  /** Forgets what `thread` has only seen, and remembers the changes that it has made. */
  forgetReads(
    thread: string,
    journal: readonly JournalEntry[],
    inodes: ReadonlyMap<string, Inode>,
  ): void {
    const uses = new Map<string, number>();
    for (const entry of journal.filter(({ by }) => by === thread)) {
      for (const path of this.#pathsOf(entry)) uses.set(path, entry.serial);
    }
    for (const [path, { unsynced, seen }] of inodes) {
      const made = unsynced.findLastIndex(({ by }) => by === thread) + 1;
      if (made === 0) seen?.delete(thread);
      else {
        seen?.set(thread, made);
        uses.set(this.#keyOf(path), this.#lastSerial);
      }
    }
    this.#uses.set(thread, uses);
  }

  /** Returns a thread that has used or listed the path that `entry` has added. */
  findWitness({ added, serial }: JournalEntry): string | undefined {
    const path = this.#keyOf(added!.path);
    const hasSeen = (uses: Map<string, number>): boolean =>
      [path, `${parentOf(path)}/`].some((key) => (uses.get(key) ?? 0) >= serial);
    return [...this.#uses].find(([, uses]) => hasSeen(uses))?.[0];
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
    return journal.toReversed().filter((entry) => {
      const { serial } = entry;
      const paths = this.#pathsOf(entry);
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

  #pathsOf({ removed, added }: JournalEntry): string[] {
    return [removed, added?.path].flatMap((path) => path ? [this.#keyOf(path)] : []);
  }

  #keyOf(path: string): string {
    return this.#ignoresCase ? path.toLowerCase() : path;
  }
}

/**
 * Returns how many of the unsynced changes of `inode` survive the crash of `thread`, because other
 * threads have seen them. Without a `thread`, all threads crash.
 *
 * @param onSpared called with such a thread, if it has seen a change that `thread` has made
 */
export function keepSeenChanges(
  inode: Inode,
  thread: string | undefined,
  onSpared: (witness: string) => void,
): number {
  if (thread === undefined) inode.seen = undefined;
  else inode.seen?.delete(thread);
  const [[witness, count] = ["", 0]] = [...inode.seen ?? []].sort(([, a], [, b]) => b - a);
  for (const change of inode.unsynced.slice(0, count).filter(({ by }) => by === thread)) {
    change.by = undefined;
    onSpared(witness);
  }
  return count;
}

/** Returns `path` and the folders above it, without the root. */
function lineageOf(path: string): string[] {
  return path === "/" ? [] : [path, ...lineageOf(parentOf(path))];
}
