// Provides a `node:zlib` whose functions the simulation can replace.

import zlib from "node:zlib";

/** Deno freezes the module, so there only the copies of modules get the replaced functions. */
export const PATCHABLE_ZLIB: object = Object.isFrozen(zlib)
  ? Object.fromEntries(Object.getOwnPropertyNames(zlib).map((key) => [key, Reflect.get(zlib, key)]))
  : zlib;
