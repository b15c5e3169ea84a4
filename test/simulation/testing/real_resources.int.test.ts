// Virtual time waits for the real work of an actor, or a warning names the line that starts it.
import assert from "node:assert/strict";
import nodeCrypto from "node:crypto";
import dgram from "node:dgram";
import fs from "node:fs";
import http from "node:http";
import { join } from "node:path";
import process from "node:process";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import timers from "node:timers";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import zlib from "node:zlib";
import type { ActorContext } from "../../../src/actor.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { captureWarnings, inActor } from "./in_actor.ts";
import { ON_DENO } from "./modules/project.ts";

// deno-lint-ignore no-explicit-any -- each runtime lacks the types of some functions
const [Deno, promises]: any[] = [Reflect.get(globalThis, "Deno"), fs.promises];

type Use = (path: string, ctx: ActorContext) => unknown;

/** The uses that take no virtual time. */
const INSTANT: Record<string, Use> = {
  "the stream of a Blob": () => new Response(new Blob(["a", new Uint8Array(1e6)])).text(),
  "synchronous computations": () => {
    zlib.gzipSync("a");
    nodeCrypto.pbkdf2Sync("a", "b", 1, 8, "sha256");
  },
  "an HTTP response without a socket": () => {
    new http.ServerResponse({ method: "GET", headers: {} } as http.IncomingMessage).end();
  },
  "output": () => fs.writeSync(1, ""),
};

const AWAITED: Record<string, Use> = {
  "timers.promises": () => timers.promises.setTimeout(50),
  "a file handle": async (path) => {
    await using file = await promises.open(path);
    await file.readFile();
  },
  "a file handle from ctx.real()": async (path, ctx) => {
    const file = await ctx.real(() => fs.promises.open(path));
    await Promise.all([file.stat(), file.close()]);
  },
  "a file handle that writes a stream of the actor": async (path, ctx) => {
    await using file = await promises.open(path, "w");
    await file.writeFile(async function* () {
      yield "a";
      await ctx.sleep(5);
      yield "b";
      yield new TextEncoder().encode("c").buffer;
    }());
    assert.equal(await promises.readFile(path, "utf8"), "abc");
  },
  "mkdtempDisposable()": async (path) => {
    await using _folder = await promises.mkdtempDisposable(path);
  },
  "realpath.native()": (path) => promisify(fs.realpath.native)(path),
  "checkPrime()": () => promisify(nodeCrypto.checkPrime)(2n ** 521n - 1n),
  "sqlite.backup()": async (path) => {
    using database = new DatabaseSync(":memory:");
    await process.getBuiltinModule("node:sqlite").backup(database, `${path}.db`);
  },
  ...ON_DENO
    ? {
      "Deno.readTextFile()": (path) => Deno.readTextFile(path),
      "Deno.readDir()": (path) => Array.fromAsync(Deno.readDir(join(path, ".."))),
      "Deno.open()": async (path) => {
        using file = await Deno.open(path);
        await file.read(new Uint8Array(1));
      },
      "Deno.Command": () => new Deno.Command(Deno.execPath(), { args: ["--version"] }).output(),
    }
    : { "mkstemp()": async (path) => await (await promises.mkstemp(path)).handle.close() },
};

for (const [name, use] of Object.entries({ ...INSTANT, ...AWAITED })) {
  test(`${name} takes the same short virtual time in each run, without a warning`, async (t) => {
    const warnings = captureWarnings(t);
    await using dir = await tempDir();
    await dir.write("file", "text");
    const run = () =>
      inActor(async (ctx) => {
        const start = performance.now();
        for (let i = 0; i < 3; i++) await use(join(dir.path, "file"), ctx);
        return performance.now() - start;
      });
    const ms = await run();
    assert.ok(ms < 200 && (ms > 0 || name in INSTANT), `${ms} ms`);
    assert.deepEqual([await run(), warnings()], [ms, ""]);
  });
}

const REPORTED: Record<string, Use> = {
  "a socket": () => dgram.createSocket("udp4").close(),
  "a file stream": (path) => Reflect.construct(fs.ReadStream, [path]).on("error", () => {}).close(),
  "a message channel": () => new MessageChannel().port1.close(),
  ...ON_DENO
    ? { "Deno.statSync()": (path) => Deno.statSync(path) }
    : { "a zlib stream": () => Reflect.construct(zlib.Gzip, []).close() },
};

for (const [name, use] of Object.entries(REPORTED)) {
  test(`${name} causes a warning with its line`, async (t) => {
    const warnings = captureWarnings(t);
    await inActor((ctx) => void use(fileURLToPath(import.meta.url), ctx));
    assert.match(
      warnings(),
      /^A simulated actor (?!uses async_hooks).* at .*real_resources\.int\.test\.[jt]s:\d+, which/,
    );
  });
}
