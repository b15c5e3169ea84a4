import type {
  Clock,
  DirectoryEntry,
  Disk,
  DiskFile,
  FileStat,
  OpenMode,
  Random,
} from "../../../src/actors/mod.ts";
import { DiskError } from "../../../src/actors/mod.ts";
import type { Inode } from "../../../src/simulation/disk/changes.ts";
import type { DiskFormat } from "../../../src/simulation/disk/disk_model.ts";
import { DiskModel, statOf } from "../../../src/simulation/disk/disk_model.ts";
import { Draws } from "../../../src/simulation/draws.ts";
import { TEST_DISK } from "../../support/disk_format.ts";

/** A fault to inject: gives the code of the error that `operation` on `path` shall fail with. */
export type DiskFault = (operation: string, path: string) => string | undefined;

/**
 * The files of a simulated disk without its latency, on a system that does not tell when a file's
 * attributes changed. Fails when it is told to, and counts what a test wants to know.
 */
export class MemoryDisk implements Disk {
  fault: DiskFault = () => undefined;
  free: number = 2 ** 40;
  /**
   * Every name that was ever given by `renameNew`, with the bytes that would have survived a crash
   * then.
   */
  readonly renamed: { readonly to: string; readonly bytes: Uint8Array }[] = [];
  /** Files that are open now. */
  openFiles = 0;
  /** Files that programs have open to write to them. */
  readonly written: Set<string> = new Set();
  syncs = 0;
  readonly ignoresCase?: (folder: string) => Promise<boolean>;
  readonly #model: DiskModel;
  /** Grows with every crash: files that were open before are dead. */
  #life = 0;

  constructor(clock: Clock, format: DiskFormat = TEST_DISK) {
    this.#model = new DiskModel(() => clock.wall(), format);
    if (format.ignoresCase) this.ignoresCase = () => Promise.resolve(true);
  }

  openForWriting(): Promise<ReadonlySet<string>> {
    return Promise.resolve(this.written);
  }

  /** The machine fails: of what was not synced, any part may be lost; open files are dead. */
  crash(random: Random): void {
    this.#life++;
    this.openFiles = 0;
    this.#model.crash(new Draws(random.hex(16)));
  }

  /** Puts a file there, durably. */
  put(path: string, bytes: Uint8Array): void {
    this.#model.put(path, bytes);
  }

  bytesOf(path: string): Uint8Array | undefined {
    return this.#model.has(path) ? this.#model.file("read", path).contents.toBytes() : undefined;
  }

  /** Flips a bit of the byte at offset `at`, without changing the file's timestamps. */
  decay(path: string, at: number): void {
    this.#model.decay(path, at);
  }

  /** Paths of all files. */
  files(): string[] {
    return this.#model.files();
  }

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    return this.#do("open", path, (model) => {
      const inode = mode === "create" ? model.create(path) : model.file("open", path);
      this.openFiles++;
      return this.#file(path, inode, mode, this.#life);
    });
  }

  readFile(path: string, limit: number = 2 ** 24): Promise<Uint8Array> {
    return this.#do("read", path, (model) => {
      const bytes = model.file("read", path).contents.toBytes();
      if (bytes.length > limit) throw new DiskError("EFBIG", "read", path);
      return bytes;
    });
  }

  list(path: string): Promise<DirectoryEntry[]> {
    return this.#do("list", path, (model) => model.list(path));
  }

  stat(path: string): Promise<FileStat | undefined> {
    return this.#do(
      "stat",
      path,
      (model) => model.has(path) ? told(model.find("stat", path)) : undefined,
    );
  }

  realPath(path: string): Promise<string> {
    return this.#do(
      "resolve",
      path,
      (model) => (model.find("resolve", path), model.storedPath(path)),
    );
  }

  rename(from: string, to: string): Promise<void> {
    return this.#do("rename", from, (model) => model.move(from, to, false));
  }

  renameNew(from: string, to: string): Promise<void> {
    return this.#do("rename", to, (model) => {
      model.move(from, to, true);
      this.renamed.push({ to, bytes: model.find("rename", to).durable.toBytes() });
    });
  }

  remove(path: string): Promise<void> {
    return this.#do("remove", path, (model) => model.remove(path));
  }

  makeDirectory(path: string): Promise<void> {
    return this.#do("make folder", path, (model) => model.makeDirectory(path));
  }

  syncDirectory(path: string): Promise<void> {
    return this.#do("sync folder", path, (model) => model.syncDirectory(path));
  }

  freeSpace(path: string): Promise<number> {
    return this.#do("ask for free space", path, (model) => {
      model.find("ask for free space", path);
      return this.free;
    });
  }

  #file(path: string, inode: Inode, mode: OpenMode, life: number): DiskFile {
    let open = true;
    const act = async <T>(operation: string, work: (model: DiskModel) => T): Promise<T> => {
      const check = (): void => {
        if (!open || life !== this.#life) throw new DiskError("EBADF", operation, path);
      };
      check();
      return await this.#do(operation, path, (model) => {
        if (life !== this.#life) check();
        return work(model);
      });
    };
    const change = (operation: string, work: (model: DiskModel) => void): Promise<void> =>
      act(operation, (model) => {
        if (mode === "read") throw new DiskError("EBADF", operation, path);
        work(model);
      });
    const close = (): Promise<void> => {
      if (open && life === this.#life) this.openFiles--;
      open = false;
      return Promise.resolve();
    };
    return {
      read: (into, position) => act("read", () => inode.contents.read(into, position)),
      write(bytes, position) {
        const own = bytes.slice();
        return change("write", (model) => model.write(inode, own, position));
      },
      truncate: (size) => change("truncate", (model) => model.truncate(inode, size)),
      stat: () => act("stat", () => told(inode)),
      setAttributes: (given) =>
        change("set the attributes of", (model) => model.setAttributes(inode, given)),
      sync: () =>
        act("sync", (model) => {
          this.syncs++;
          model.sync(inode);
        }),
      close,
      [Symbol.asyncDispose]: close,
    };
  }

  /**
   * Every operation takes a turn, so that others come in between, and fails where the fault says
   * so.
   */
  async #do<T>(operation: string, path: string, work: (model: DiskModel) => T): Promise<T> {
    await Promise.resolve();
    const code = path.includes("\0") ? "EINVAL" : this.fault(operation, path);
    if (code !== undefined) throw new DiskError(code, operation, path);
    return work(this.#model);
  }
}

function told(inode: Inode): FileStat {
  const { ctime: _ctime, ...stat } = statOf(inode);
  return stat;
}
