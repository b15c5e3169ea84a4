import assert from "node:assert/strict";
import { chmodSync, mkdirSync, readdirSync, statSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { RUNTIME } from "../../../../../src/actors/runtime/mod.ts";
import { FileLock } from "../../../../../src/actors/runtime/threads/disk/file_lock.ts";
import { loadDriver } from "../../../../../src/keys/storage/sqlite/driver.ts";
import { tempDir } from "../../../../support/temp_dir.ts";
import { runProgram } from "../../run_program.ts";

const NEEDS_DENO = { skip: RUNTIME !== "deno" && "only Deno has this permission" };

test("a lock fails with its real cause without --allow-sys", NEEDS_DENO, async () => {
  await using dir = await tempDir();
  using _lock = FileLock.take(join(dir.path, "EBUSY"));
  await dir.write("EINVAL", "This file is not a database.");
  mkdirSync(join(dir.path, "EPERM"));
  for (const code of ["EBUSY", "EINVAL", "EPERM"]) {
    const { output } = await runProgram("takes_lock.ts", [join(dir.path, code)], ["--deny-sys"]);
    assert.match(output, new RegExp(`^${code}: `));
  }
});

test("a lock that Deno denies names the missing permission", NEEDS_DENO, async () => {
  await using dir = await tempDir();
  const path = join(dir.path, "lock");
  const { output } = await runProgram("takes_lock.ts", [path], [`--deny-write=${path}`]);
  assert.match(output, /^EACCES: .*Requires write access/);
});

test("the umask decides the mode of a lock file in a shared folder", {
  skip: process.platform === "win32" && "Windows has no modes",
}, async () => {
  await using dir = await tempDir();
  chmodSync(dir.path, 0o777);
  const path = join(dir.path, "lock");
  for (const umask of [0o000, 0o002, 0o077]) {
    using stack = new DisposableStack();
    stack.adopt(process.umask(umask), (previous) => void process.umask(previous));
    stack.use(FileLock.take(path));
    assert.equal(statSync(path).mode & 0o777, 0o666 & ~umask);
    assert.deepEqual(readdirSync(dir.path), ["lock"]);
    assert.match((await runProgram("takes_lock.ts", [path])).output, /^EBUSY: /);
  }
});

test("a lock and a store name node:sqlite if it is disabled", {
  skip: RUNTIME !== "node" && "only Node.js has this flag",
}, async () => {
  await using dir = await tempDir();
  for (const program of ["takes_lock.ts", "saves_store.ts"]) {
    const path = join(dir.path, "file");
    const { output } = await runProgram(program, [path], ["--no-experimental-sqlite"]);
    assert.match(output, /node:sqlite is not available/);
    assert.doesNotMatch(output, /has no locks|I\/O error/);
  }
});

test("the driver of durable keys names node:sqlite if it is missing", {
  skip: RUNTIME !== "node" && "only Node.js can mock getBuiltinModule()",
}, (t) => {
  const { mock } = t.mock.method(process, "getBuiltinModule", () => undefined);
  t.after(() => mock.restore());
  assert.throws(loadDriver, /node:sqlite is not available/);
});

test("a store is saved if Deno permits only a symlink to its folder", NEEDS_DENO, async () => {
  await using dir = await tempDir();
  const real = join(dir.path, "real");
  mkdirSync(real);
  symlinkSync(real, join(dir.path, "link"), "junction");
  const path = join(dir.path, "link", "notes.json");
  const { code, output } = await runProgram("saves_store.ts", [path], [`--deny-write=${real}`]);
  assert.equal(code, 0, output);
  assert.deepEqual(readdirSync(real), ["notes.json"]);
});
