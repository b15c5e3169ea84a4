// One thread's view of a simulated disk, which implements `Disk` and `DiskFile`.

import { type Disk, DiskError, type DiskFile, type OpenMode } from "../../actors/mod.ts";
import type { DiskAccess } from "../../actors/cell/intercept.ts";
import { DEFAULT_READ_LIMIT_BYTES } from "../../actors/disk.ts";
import type { Inode } from "./changes.ts";
import { DiskModel, statOf } from "./disk_model.ts";
import { sharedCopy } from "./shared_blocks.ts";
import type { DiskRules } from "./disk_rules.ts";
import type { SimulatedDisk } from "./simulated_disk.ts";

/** Calls `fn` at the virtual `time`, unless the caller's thread has exited by then. */
type Schedule = (time: number, description: string, fn: () => void) => void;

export interface DiskUser {
  readonly now: () => number;
  readonly later: Schedule;
  /** The name of the user's thread. Test code has none. */
  readonly thread?: string;
  /** Returns whether the user's thread has exited. Default: it never does. */
  readonly hasExited?: () => boolean;
  /** Called when an operation fails, to record the failure in the trace. */
  readonly failed?: (error: DiskError) => void;
  /** If set, replaces the disk's own rules, and operations complete without latency. */
  readonly rules?: DiskRules;
}

const always = (): Promise<boolean> => Promise.resolve(true);

export class DiskView implements Disk {
  readonly #disk: SimulatedDisk;
  readonly #user: DiskUser;
  readonly ignoresCase?: (folder: string) => Promise<boolean>;

  constructor(disk: SimulatedDisk, user: DiskUser) {
    this.#disk = disk;
    this.#user = user;
    if (disk.model.format.ignoresCase === true) this.ignoresCase = always;
  }

  #do<T>(
    access: DiskAccess,
    operation: string,
    path: string,
    work: (model: DiskModel) => T,
  ): Promise<T> {
    return this.#disk.begin(this.#user, access, operation, path, () => work(this.#at(path)));
  }

  #at(path: string): DiskModel {
    return this.#disk.at(path, this.#user.thread);
  }

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    const access = mode === "create" ? "grows" : mode === "read" ? "looks" : "changes";
    return this.#do(access, "open", path, (model) => {
      const inode = mode === "create" ? model.create(path) : model.file("open", path);
      return new SimulatedOpenFile(this.#disk, this.#user, path, inode, mode);
    });
  }

  readFile(path: string, limit: number = DEFAULT_READ_LIMIT_BYTES): Promise<Uint8Array> {
    return this.#do("looks", "read", path, (model) => {
      const { contents } = model.file("read", path);
      if (contents.length > limit) throw new DiskError("EFBIG", "read", path);
      return contents.toBytes();
    });
  }

  list(path: string): ReturnType<Disk["list"]> {
    return this.#do("looks", "list", path, (model) => model.list(path));
  }

  stat(path: string): ReturnType<Disk["stat"]> {
    return this.#do("looks", "stat", path, (model) => {
      return model.has(path) ? statOf(model.find("stat", path)) : undefined;
    });
  }

  realPath(path: string): Promise<string> {
    return this.#do("looks", "resolve", path, (model) => {
      model.find("resolve", path);
      return model.storedPath(path);
    });
  }

  rename(from: string, to: string): Promise<void> {
    return this.#do("changes", "rename", from, (model) => this.#move(model, from, to, false));
  }

  renameNew(from: string, to: string): Promise<void> {
    return this.#do("changes", "rename", to, (model) => this.#move(model, from, to, true));
  }

  replace(
    ...[from, to, backup, expected]: Parameters<NonNullable<Disk["replace"]>>
  ): Promise<boolean> {
    return this.#do("changes", "replace", to, (model) => {
      const now = model.has(to) ? statOf(model.find("replace", to)) : undefined;
      const { inode, size, mtime } = expected;
      if (now?.inode !== inode || now.size !== size || now.mtime !== mtime) return false;
      model.find("replace", from);
      model.link(to, backup);
      this.#move(model, from, to, false);
      return true;
    });
  }

  /** @param noOverwrite whether an existing entry at `to` is an error */
  #move(model: DiskModel, from: string, to: string, noOverwrite: boolean): void {
    // An actor's private files and the shared folders count as separate file systems.
    if (this.#at(from) !== this.#at(to)) throw new DiskError("EXDEV", "rename", to);
    model.move(from, to, noOverwrite);
  }

  remove(path: string): Promise<void> {
    return this.#do("changes", "remove", path, (model) => model.remove(path));
  }

  makeDirectory(path: string): Promise<void> {
    return this.#do("grows", "make folder", path, (model) => model.makeDirectory(path));
  }

  removeDirectory(path: string): Promise<void> {
    return this.#do("changes", "remove folder", path, (model) => model.removeDirectory(path));
  }

  setMode(path: string, mode: number): Promise<void> {
    return this.#do("changes", "set the mode of", path, (model) => {
      model.setAttributes(model.find("set the mode of", path), { mode: mode & 0o777 });
    });
  }

  readLink(path: string): Promise<string> {
    return this.#do("looks", "read link", path, (model) => model.readLink(path));
  }

  makeLink(path: string, target: string): Promise<void> {
    return this.#do("grows", "make link", path, (model) => model.makeLink(path, target));
  }

  syncDirectory(path: string): Promise<void> {
    return this.#do("looks", "sync folder", path, (model) => model.syncDirectory(path));
  }

  freeSpace(path: string): Promise<number> {
    return this.#do("looks", "ask for free space", path, (model) => {
      model.find("ask for free space", path);
      return this.#disk.free;
    });
  }

  watch(path: string, onChange: (changed: string) => void, signal: AbortSignal): Promise<void> {
    const model = this.#disk.at(path);
    const { now, later } = this.#user;
    const top = model.storedPath(path);
    const notify = (changed: string): void => {
      if (changed === top || changed.startsWith(top === "/" ? top : `${top}/`)) {
        later(now(), `disk change below ${path}`, () => signal.aborted || onChange(changed));
      }
    };
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      model.watchers.add(notify);
      signal.addEventListener("abort", () => {
        model.watchers.delete(notify);
        resolve();
      }, { once: true });
    });
  }
}

class SimulatedOpenFile implements DiskFile {
  readonly #disk: SimulatedDisk;
  readonly #user: DiskUser;
  readonly #path: string;
  readonly #inode: Inode;
  readonly #mode: OpenMode;
  #open = true;

  constructor(disk: SimulatedDisk, user: DiskUser, path: string, inode: Inode, mode: OpenMode) {
    this.#disk = disk;
    this.#user = user;
    this.#path = path;
    this.#inode = inode;
    this.#mode = mode;
  }

  /** Rejects with `EBADF` if the file is closed, or is read-only and would be modified. */
  #do<T>(access: DiskAccess, operation: string, work: (model: DiskModel) => T): Promise<T> {
    const path = this.#path;
    if (!this.#open || (access !== "looks" && this.#mode === "read")) {
      return Promise.reject(new DiskError("EBADF", operation, path));
    }
    return this.#disk.begin(this.#user, access, operation, path, () => {
      const model = this.#disk.at(path, this.#user.thread);
      model.accessContents(this.#inode);
      return work(model);
    });
  }

  read(into: Uint8Array, position: number): Promise<number> {
    return this.#do("looks", "read", () => this.#inode.contents.read(into, position));
  }

  write(bytes: Uint8Array, position: number): Promise<void> {
    // Copy the bytes, because the caller may reuse its buffer before the write completes.
    const own = sharedCopy(bytes);
    return this.#do("grows", "write", (model) => {
      const more = position + own.length - this.#inode.contents.length;
      this.#disk.reserve(more, "write", this.#path);
      model.write(this.#inode, own, position);
      if (this.#mode === "durable") model.sync(this.#inode);
    });
  }

  truncate(size: number): Promise<void> {
    return this.#do("changes", "truncate", (model) => {
      this.#disk.reserve(size - this.#inode.contents.length, "truncate", this.#path);
      model.truncate(this.#inode, size);
    });
  }

  stat(): ReturnType<DiskFile["stat"]> {
    return this.#do("looks", "stat", () => statOf(this.#inode));
  }

  setAttributes(given: Parameters<DiskModel["setAttributes"]>[1]): Promise<void> {
    return this.#do("changes", "set the attributes of", (model) => {
      model.setAttributes(this.#inode, given);
    });
  }

  sync(): Promise<void> {
    return this.#do("looks", "sync", (model) => model.sync(this.#inode));
  }

  close(): Promise<void> {
    this.#open = false;
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
