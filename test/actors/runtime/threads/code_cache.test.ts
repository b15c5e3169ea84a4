import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import type { Worker } from "node:worker_threads";
import {
  collectCodeCache,
  readCode,
  scriptOf,
  writeCode,
} from "../../../../src/actors/runtime/threads/thread_script.ts";
import { tempDir } from "../../../support/temp_dir.ts";

const CODE = Uint8Array.of(1, 2, 3);

/** A script in a build of its own, whose code is kept. */
async function keptScript(): Promise<AsyncDisposable & { file: string; kept: string }> {
  const dir = await tempDir();
  mkdirSync(join(dir.path, "workers"));
  const file = join(dir.path, "workers", "some_thread.cjs");
  writeFileSync(file, "let a = 1;");
  writeCode(file, CODE);
  const kept = join(dir.path, "compiled", "some_thread");
  return { file, kept, [Symbol.asyncDispose]: () => dir[Symbol.asyncDispose]() };
}

test("the first thread of a process gets the code cache that the build wrote", async () => {
  await using script = await keptScript();
  const entry = pathToFileURL(script.file.replace(/\.cjs$/, ".js"));
  const { gives, compiled } = scriptOf(entry);
  assert.deepEqual([gives, [...compiled ?? []]], [true, [...CODE]]);
});

test("readCode() ignores a cache that is missing, damaged or for different source text", async () => {
  await using script = await keptScript();
  assert.deepEqual([...readCode(script.file) ?? []], [...CODE]);
  writeFileSync(script.file, "let b = 1;");
  assert.equal(readCode(script.file), undefined, "another text of the same length");
  writeFileSync(script.file, "let a = 1;");
  const kept = readFileSync(script.kept);
  writeFileSync(script.kept, kept.subarray(0, -1));
  assert.equal(readCode(script.file), undefined, "the end is missing");
  assert.equal(readCode(join(script.file, "..", "other_thread.cjs")), undefined, "none was kept");
});

test("readCode() ignores a cache from another build of Node", async () => {
  await using script = await keptScript();
  for (const [key, value] of [["version", "v20.0.0"], ["platform", "aix"], ["arch", "s390x"]]) {
    const original = Object.getOwnPropertyDescriptor(process, key!)!;
    Object.defineProperty(process, key!, { value, configurable: true });
    try {
      assert.equal(readCode(script.file), undefined, key);
    } finally {
      Object.defineProperty(process, key!, original);
    }
  }
  assert.notEqual(readCode(script.file), undefined);
});

/** Lets a thread of a package without a cache send its code. Returns what the next process reads. */
async function compileOnce(whileRunning: (file: string, cacheFolder: string) => void) {
  await using script = await keptScript();
  const cacheFolder = join(script.kept, "..");
  rmSync(cacheFolder, { recursive: true });
  const worker = new EventEmitter();
  collectCodeCache(worker as unknown as Worker, scriptOf(pathToFileURL(script.file)));
  worker.emit("message", { "troupe.console": "not a code cache" });
  whileRunning(script.file, cacheFolder);
  worker.emit("message", CODE);
  return [...readCode(script.file) ?? []];
}

test("a thread's code cache is saved for the next process, if the package is writable", async () => {
  assert.deepEqual(await compileOnce(() => {}), [...CODE]);
  assert.deepEqual(await compileOnce((_, cacheFolder) => writeFileSync(cacheFolder, "")), []);
});

test("a code cache is not saved if the package was updated while the thread ran", async () => {
  const update = (file: string) => {
    const { ctimeMs } = statSync(file);
    while (statSync(file).ctimeMs === ctimeMs) writeFileSync(file, "let b = 1;");
  };
  assert.deepEqual(await compileOnce(update), []);
});

test("a code cache is not saved in watch mode", async (t) => {
  t.after(() => void delete process.env["WATCH_REPORT_DEPENDENCIES"]);
  assert.deepEqual(await compileOnce(() => process.env["WATCH_REPORT_DEPENDENCIES"] = "1"), []);
});
