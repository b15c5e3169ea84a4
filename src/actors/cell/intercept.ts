// Helpers that wrap every method of a `Disk` or a `Registry`, and that list an actor's methods. The
// wrappers use method tables, so the compiler reports any missing method.

import type { Disk, DiskFile } from "../disk.ts";
import type { Registry } from "../naming.ts";
import { NO_PROPERTIES } from "../refs/method_proxy.ts";

type Method = (...args: unknown[]) => Promise<unknown>;

/** `row` is the method's entry in a table, with data such as the name to use in errors. */
type Wrap<Row> = (method: Method, row: Row) => Method;

/** `wrap` receives each method's row. A method whose row is undefined is kept unwrapped. */
function wrapMethods<T extends object, Row>(
  object: T,
  rows: Readonly<Record<Extract<keyof T, string>, Row | undefined>>,
  wrap: Wrap<Row>,
): T {
  const made: Record<string, Method> = {};
  for (const name in rows) {
    const method = (object as Record<string, Method | undefined>)[name]?.bind(object);
    const row = rows[name as keyof typeof rows];
    if (method !== undefined) made[name] = row === undefined ? method : wrap(method, row);
  }
  return made as T;
}

/** An async method maps to its name, and is wrapped. Other methods map to undefined. */
const REGISTRY_METHODS: { readonly [Name in keyof Registry]: Name | undefined } = {
  register: "register",
  unregister: "unregister",
  raise: "raise",
  whereis: "whereis",
  lookup: "lookup",
  list: "list",
  waitFor: "waitFor",
  join: "join",
  expect: "expect",
  members: "members",
  publish: "publish",
  watch: undefined,
  changes: undefined,
  via: undefined,
};

/** For each async call, the caller receives the promise that `wait` returns. */
export function interceptRegistry(
  registry: Registry,
  wait: (answer: Promise<unknown>, method: string) => Promise<unknown>,
): Registry {
  return wrapMethods<Registry, string>(
    registry,
    REGISTRY_METHODS,
    (method, name) => (...args) => wait(method(...args), name),
  );
}

/** `looks` only reads, `changes` modifies data, and `grows` needs free space. */
export type DiskAccess = "looks" | "changes" | "grows";

interface DiskOperation {
  /** The name of the operation in a `DiskError` message. */
  readonly verb: string;
  /** Undefined for operations that do not access the disk, such as `watch`. */
  readonly access?: DiskAccess;
  /** Extracts the affected path from the arguments. Default: the first argument. */
  readonly pathOf?: (args: readonly unknown[]) => string;
}

const DISK_OPERATIONS: Readonly<Record<keyof Disk, DiskOperation | undefined>> = {
  // `open` has no entry because `interceptDisk` wraps it separately. Whether `open` reads or writes
  // depends on its mode argument, and the file that it returns must be wrapped too.
  open: undefined,
  readFile: { verb: "read", access: "looks" },
  peek: { verb: "read", access: "looks" },
  readMany: { verb: "read", access: "looks", pathOf: ([paths]) => (paths as string[])[0] ?? "" },
  list: { verb: "list", access: "looks" },
  stat: { verb: "stat", access: "looks" },
  realPath: { verb: "resolve", access: "looks" },
  rename: { verb: "rename", access: "changes" },
  renameNew: { verb: "rename", access: "changes", pathOf: ([, to]) => to as string },
  replace: { verb: "replace", access: "changes", pathOf: ([, to]) => to as string },
  writeNew: { verb: "write", access: "grows" },
  writeMany: { verb: "write", access: "grows" },
  remove: { verb: "remove", access: "changes" },
  lockStores: { verb: "write in", access: "changes" },
  makeDirectory: { verb: "make folder", access: "grows" },
  removeDirectory: { verb: "remove folder", access: "changes" },
  setMode: { verb: "set the mode of", access: "changes" },
  readLink: { verb: "read link", access: "looks" },
  makeLink: { verb: "make link", access: "grows" },
  syncDirectory: { verb: "sync folder", access: "changes" },
  freeSpace: { verb: "ask for free space", access: "looks" },
  watch: { verb: "watch" },
  openForWriting: { verb: "look for writers" },
  mountPoints: { verb: "list mounts in" },
  ignoresCase: { verb: "list" },
};

const FILE_OPERATIONS: Readonly<
  Record<Extract<keyof DiskFile, string>, DiskOperation | undefined>
> = {
  read: { verb: "read", access: "looks" },
  write: { verb: "write", access: "grows" },
  truncate: { verb: "truncate", access: "changes" },
  stat: { verb: "stat", access: "looks" },
  setAttributes: { verb: "set the attributes of", access: "changes" },
  sync: { verb: "sync", access: "changes" },
  // `close` is never wrapped, because a file must always be closable.
  close: undefined,
};

/**
 * Returns `disk` with `wrap` applied to each operation, including the operations of opened files.
 * Optional methods that `disk` lacks stay absent.
 *
 * @param wrap also receives the file's path for an operation on an open file
 */
export function interceptDisk(
  disk: Disk,
  wrap: (method: Method, operation: DiskOperation, file?: string) => Method,
): Disk {
  const made = wrapMethods(disk, DISK_OPERATIONS, wrap);
  const open = wrap(made.open as Method, { verb: "open", access: "looks" });
  const create = wrap(made.open as Method, { verb: "open", access: "grows" });
  return {
    ...made,
    async open(path, mode) {
      const file = await (mode === "create" ? create : open)(path, mode) as DiskFile;
      const wrapped = wrapMethods(
        file,
        FILE_OPERATIONS,
        (method, operation) => wrap(method, operation, path),
      );
      return Object.assign(wrapped, { [Symbol.asyncDispose]: () => file[Symbol.asyncDispose]() });
    },
  };
}

/**
 * Wraps `disk` so that each operation first calls the `fence` callback, which can throw to block
 * the operation.
 *
 * The check stops an actor or thread that was declared dead from overwriting the files of its
 * replacement. Such code may still be running, because Deno cannot stop a loop that never yields.
 */
export function fencedDisk(disk: Disk, fence: () => void): Disk {
  return interceptDisk(disk, (method) => async (...args) => {
    fence();
    return await method(...args);
  });
}

type AnyMethod = (...args: unknown[]) => unknown;

/** Includes the methods that `object` inherits from its class and base classes. */
export function methodsOf(object: object): Record<string, AnyMethod> {
  // Unlike maps, objects with the same method names share their table of names.
  const methods: Record<string, AnyMethod> = Object.create(NO_PROPERTIES);
  for (const name of Object.keys(object)) {
    const own = (object as Record<string, unknown>)[name];
    if (typeof own === "function") methods[name] = own as AnyMethod;
  }
  let type = Object.getPrototypeOf(object);
  // Stop before `Object.prototype`, whose methods must not become callable.
  while (type !== null && Object.getPrototypeOf(type) !== null) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(type))) {
      if (typeof value !== "function" || name === "constructor" || name in methods) continue;
      methods[name] = value;
    }
    type = Object.getPrototypeOf(type);
  }
  return methods;
}
