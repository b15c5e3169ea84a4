import type { Disk, DiskFile } from "../../actor/mod.ts";
import { DiskError } from "../../actor/mod.ts";
import type { DiskRule } from "./fault_rules.ts";

/** The present faults of a disk, and the news of their changes. */
interface DiskState {
  /** Undefined: nothing. */
  rule(): DiskRule | undefined;
  /** Settles after `ms` milliseconds. */
  wait(ms: number): Promise<void>;
  /** Settles when something else may be wrong. */
  changed(): Promise<void>;
}

/** The effect of an operation on a disk: it reads, changes something, or needs more room. */
type Doing = "looks" | "changes" | "grows";

/** `disk`, with whatever `state` says is wrong with it. Where nothing is, an operation costs one look more. */
export function faultyDisk(disk: Disk, state: DiskState): Disk {
  const { looks, changes, grows } = operations(state);
  return {
    open: async (path, mode) => {
      const doing = mode === "create" ? grows : looks;
      return faultyFile(await doing("open", path, () => disk.open(path, mode)), path, state);
    },
    readFile: (path, limit) => looks("read", path, () => disk.readFile(path, limit)),
    list: (path) => looks("list", path, () => disk.list(path)),
    stat: (path) => looks("stat", path, () => disk.stat(path)),
    realPath: (path) => looks("resolve", path, () => disk.realPath(path)),
    rename: (from, to) => changes("rename", from, () => disk.rename(from, to)),
    renameNew: (from, to) => changes("rename", to, () => disk.renameNew(from, to)),
    remove: (path) => changes("remove", path, () => disk.remove(path)),
    makeDirectory: (path) => grows("make folder", path, () => disk.makeDirectory(path)),
    syncDirectory: (path) => changes("sync folder", path, () => disk.syncDirectory(path)),
    freeSpace: async (path) => {
      const free = await looks("ask for free space", path, () => disk.freeSpace(path));
      return state.rule()?.full === true ? 0 : free;
    },
    ...(disk.writeNew && {
      writeNew: (path, ...rest) => grows("write", path, () => disk.writeNew!(path, ...rest)),
    }),
    ...(disk.removeDirectory && {
      removeDirectory: (path) => changes("remove folder", path, () => disk.removeDirectory!(path)),
    }),
    ...(disk.setMode && {
      setMode: (path, mode) => changes("set the mode of", path, () => disk.setMode!(path, mode)),
    }),
    ...(disk.readLink && {
      readLink: (path) => looks("read link", path, () => disk.readLink!(path)),
    }),
    ...(disk.makeLink && {
      makeLink: (path, target) => grows("make link", path, () => disk.makeLink!(path, target)),
    }),
    // The system tells of changes without the disk, so its troubles do not matter.
    ...(disk.watch !== undefined && { watch: disk.watch.bind(disk) }),
    ...(disk.openForWriting !== undefined && {
      openForWriting: disk.openForWriting.bind(disk),
    }),
  };
}

function faultyFile(file: DiskFile, path: string, state: DiskState): DiskFile {
  const { looks, changes, grows } = operations(state);
  return {
    read: (into, position) => looks("read", path, () => file.read(into, position)),
    write: (bytes, position) => grows("write", path, () => file.write(bytes, position)),
    truncate: (size) => changes("truncate", path, () => file.truncate(size)),
    stat: () => looks("stat", path, () => file.stat()),
    ...(file.setAttributes !== undefined && {
      setAttributes: (given) =>
        changes("set the attributes of", path, () => file.setAttributes!(given)),
    }),
    sync: () => changes("sync", path, () => file.sync()),
    close: () => file.close(),
    [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
  };
}

type Operation = <T>(operation: string, path: string, work: () => Promise<T>) => Promise<T>;

function operations(state: DiskState): Readonly<Record<Doing, Operation>> {
  const through = (doing: Doing): Operation => (operation, path, work) =>
    state.rule() === undefined ? work() : meet(state, doing, operation, path).then(work);
  return { looks: through("looks"), changes: through("changes"), grows: through("grows") };
}

/** Settles when the operation may begin. @throws DiskError */
async function meet(
  state: DiskState,
  doing: Doing,
  operation: string,
  path: string,
): Promise<void> {
  const { slow = 0 } = state.rule() ?? {};
  if (slow > 0) await state.wait(slow);
  if (doing === "looks") return;
  while (state.rule()?.stalled === true) await state.changed();
  if (state.rule()?.failing === true) throw new DiskError("EIO", operation, path);
  if (state.rule()?.full === true && doing === "grows") {
    throw new DiskError("ENOSPC", operation, path);
  }
}
