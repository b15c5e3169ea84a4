// Patches the I/O APIs that cannot be simulated. They still do real I/O for a simulated actor. If a
// call has one asynchronous result, virtual time waits for it. Any other call is reported, here or
// by `real_resources.ts`.

import childProcess from "node:child_process";
import nodeCrypto from "node:crypto";
import fs from "node:fs";
import net from "node:net";
import process from "node:process";
import {
  AWAIT_REAL_CALL,
  AWAIT_STARTED_CALL,
  awaitCallbacks,
  awaitMethods,
  awaitOpeners,
} from "./awaited.ts";
import { ENVIRONMENT, type Fn, functionsOf, patchEach, REAL_CALLER } from "./patch.ts";
import { reportCalls, reportClasses } from "./unsimulated.ts";
import { PATCHABLE_ZLIB as zlib } from "./zlib.ts";

export function patchIo(): void {
  patchFiles();
  patchCrypto();
  awaitCallbacks(zlib, listAsyncTwins(zlib).filter(takesCallback), AWAIT_STARTED_CALL);
  // Outside the simulation, the handle of a synchronous call costs no search for its caller.
  const synchronous = functionsOf(zlib).filter((name) => name.endsWith("Sync"));
  patchEach(zlib, synchronous, ({ real }) => ENVIRONMENT.run(undefined, real));
  patchEach(Reflect.get(globalThis, "WebAssembly"), ["compile", "instantiate"], AWAIT_STARTED_CALL);
  patchEach(process.getBuiltinModule("node:sqlite"), ["backup"], AWAIT_REAL_CALL);
  reportCalls(childProcess, "child_process.", functionsOf(childProcess));
  reportCalls(globalThis, "", ["fetch"]);
  reportCalls(net.Socket.prototype, "net.Socket.", ["connect"], false);
  reportCalls(net.Server.prototype, "net.Server.", ["listen"], false);
}

/** Returns the functions of `target` that also have a synchronous form. */
export function listAsyncTwins(target: object): string[] {
  return functionsOf(target).filter((name) => `${name}Sync` in target);
}

const takesCallback = (zlibFunction: string): boolean => !zlibFunction.startsWith("create");

const FILE_HANDLE_CALLS: readonly string[] = [
  ...["read", "readv", "readFile", "stat", "write", "writev"],
  ...["truncate", "chmod", "chown", "utimes", "sync", "datasync", "close"],
];
const FILE_HANDLE_STREAMS = ["createReadStream", "createWriteStream", "readableWebStream"];

/** A stream may need virtual time for its next chunk, so time is paused only during each write. */
function awaitChunks(handle: object, name: string): void {
  patchEach(handle, [name], async (call, data, options) => {
    if (!(Symbol.asyncIterator in Object(data))) return await AWAIT_STARTED_CALL(call);
    for await (const chunk of data) await Reflect.get(handle, name).call(handle, [chunk], options);
  });
}

function patchFileHandle(handle: object): void {
  for (const name of ["writeFile", "appendFile"]) awaitChunks(handle, name);
  awaitMethods(handle, FILE_HANDLE_CALLS);
  reportCalls(handle, "FileHandle.", [...FILE_HANDLE_STREAMS, "readLines"]);
}

function patchFiles(): void {
  const { promises } = fs;
  observeFileWrites(promises, "fs.promises.");
  observeFileWrites(fs, "fs.");
  awaitOpeners(promises, ["open"], patchFileHandle);
  awaitOpeners(promises, ["mkstemp"], (file) => patchFileHandle(Reflect.get(file, "handle")));
  awaitOpeners(promises, ["mkdtempDisposable"], (folder) => awaitMethods(folder, ["remove"]));
  // These functions return iterators, which stay active after the call.
  const iterators = ["opendir", "watch", "glob"];
  reportCalls(promises, "fs.promises.", iterators);
  patchEach(promises, functionsOf(promises), AWAIT_REAL_CALL);
  // The functions for file descriptors are not awaited, so a call that returns one is reported.
  reportCalls(fs, "fs.", [...iterators, "open", "mkstemp"]);
  awaitCallbacks(fs, functionsOf(promises), AWAIT_REAL_CALL);
  awaitCallbacks(fs.realpath, ["native"], AWAIT_REAL_CALL);
  reportCalls(fs, "fs.", functionsOf(fs));
  reportClasses(fs, "fs.", ["ReadStream", "WriteStream", "Utf8Stream"]);
}

/** The functions of `node:fs` and `Deno` that change a file or a folder that is given by its path. */
const FILE_WRITES =
  /^(open|(write|writeText|append|copy)File|create(WriteStream)?|rename|truncate|cp|rm|remove|unlink|link)(Sync)?$/;

/** Reports the writes of actors to real files, which simulated crashes and disk faults miss. */
export function observeFileWrites(target: object, prefix: string): void {
  for (const name of functionsOf(target).filter((name) => FILE_WRITES.test(name))) {
    const observed = new Proxy(Reflect.get(target, name) as Fn, {
      apply(real, self, args) {
        if (!name.startsWith("open") || opensForWriting(args[1])) {
          REAL_CALLER.getStore()?.writesRealFile(`${prefix}${name}`);
        }
        return Reflect.apply(real, self, args);
      },
    });
    Reflect.set(target, name, observed);
  }
}

/** @param flags the flags of `fs.open`, or the options of `Deno.open` */
function opensForWriting(flags: unknown): boolean {
  if (typeof flags === "string") return /[wa+]/.test(flags);
  if (typeof flags !== "number") return Boolean(Object(flags).write || Object(flags).append);
  return (flags & (fs.constants.O_WRONLY | fs.constants.O_RDWR)) !== 0;
}

const CRYPTO_COMPUTATIONS: readonly string[] = [
  ...["argon2", "hkdf", "pbkdf2", "scrypt", "sign", "verify"],
  ...["checkPrime", "diffieHellman", "encapsulate", "decapsulate"],
];

/** Key generation is reported, because a seed cannot control its randomness. */
function patchCrypto(): void {
  awaitCallbacks(nodeCrypto, CRYPTO_COMPUTATIONS, AWAIT_STARTED_CALL);
  const generators = functionsOf(nodeCrypto).filter((name) => name.startsWith("generate"));
  reportCalls(nodeCrypto, "crypto.", generators);
  reportCalls(crypto.subtle, "crypto.subtle.", ["generateKey"]);
  patchEach(crypto.subtle, functionsOf(Object.getPrototypeOf(crypto.subtle)), AWAIT_STARTED_CALL);
}
