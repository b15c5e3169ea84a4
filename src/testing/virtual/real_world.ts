// What no world can rule: time waits for it where it ends by itself, and else it is named, with the line that asked for it.
import childProcess from "node:child_process";
import nodeCrypto from "node:crypto";
import dgram from "node:dgram";
import dns from "node:dns";
import fs from "node:fs";
import net from "node:net";
import zlib from "node:zlib";
import type { Virtual } from "./replace.ts";
import { replace, SURROUNDINGS } from "./replace.ts";

/** Frames that are looked at for a line of the user's. */
const DEPTH = 50;
/** A frame of the platform, and one of a library. */
const PLATFORM = /(?:\(|at )(?:node|ext):|<anonymous>\)|\(native\)/;
const LIBRARY = /[\\/](?:node_modules|deno[\\/]npm)[\\/]/;

/** A frame by which the platform only passes a call on. */
const PROMISIFY = /internal\/util[.:]|new Promise /;

const WAITED: Virtual = ({ here, real }) => here.real(real);

/**
 * @param inSources makes the places in bundles those in their sources
 * @param direct whether only calls count that the platform does not make itself, as it does when it loads a module
 */
function named(what: string, inSources: (text: string) => string, direct: boolean): Virtual {
  const virtual: Virtual = ({ here, real }) => {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = DEPTH;
    const trace = { stack: "" };
    Error.captureStackTrace(trace, virtual);
    Error.stackTraceLimit = stackTraceLimit;
    // Behind the heading, and the function that stands in the platform's place.
    const frames = inSources(trace.stack).split("\n").slice(2).filter((frame) =>
      !PROMISIFY.test(frame)
    );
    if (direct && PLATFORM.test(frames[0] ?? "")) return real();
    const others = frames.filter((frame) => !PLATFORM.test(frame));
    const frame = others.find((one) => !LIBRARY.test(one)) ?? others[0] ?? "";
    const place = /([^\s(]+:\d+):\d+\)?$/.exec(frame)?.[1];
    here.unruled(place === undefined ? what : `${what} at ${place.replace(/^file:\/\//, "")}`);
    // Its own timers and draws are real, as it is.
    return direct ? SURROUNDINGS.run(undefined, real) : real();
  };
  return virtual;
}

/** The names of the functions of `target`, but for classes. */
function functionsOf(target: object): string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(target))
    .filter(([name, { value }]) =>
      /^[a-z]/.test(name) && name !== "constructor" && typeof value === "function"
    )
    .map(([name]) => name);
}

/** Replaces what is not replaced yet. */
export function replaceRealWorld(inSources: (text: string) => string): void {
  const each = (
    target: object,
    names: readonly string[],
    virtual: (name: string) => Virtual,
  ): void => replace(target, Object.fromEntries(names.map((name) => [name, virtual(name)])));
  const name = (module: string, direct = true) => (fn: string) =>
    named(`${module}${fn}`, inSources, direct);
  // What these give goes on by itself.
  const lasting = ["open", "opendir", "watch", "glob"];
  each(
    fs.promises,
    functionsOf(fs.promises),
    (fn) => lasting.includes(fn) ? name("fs.promises.")(fn) : WAITED,
  );
  each(crypto.subtle, functionsOf(Object.getPrototypeOf(crypto.subtle)), () => WAITED);
  each(fs, functionsOf(fs), name("fs."));
  each(childProcess, functionsOf(childProcess), name("child_process."));
  each(nodeCrypto, ["pbkdf2", "scrypt", "hkdf", "generateKeyPair"], name("crypto."));
  each(zlib, functionsOf(zlib).filter((fn) => !/Sync$|^crc/.test(fn)), name("zlib."));
  for (const target of [dns, dns.promises]) each(target, ["lookup", "resolve"], name("dns."));
  each(globalThis, ["fetch"], name(""));
  each(net.Socket.prototype, ["connect"], name("a socket's ", false));
  each(net.Server.prototype, ["listen"], name("a server's ", false));
  each(dgram, ["createSocket"], name("dgram."));
}
