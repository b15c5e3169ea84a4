import assert from "node:assert/strict";
import { once } from "node:events";
import {
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  utimesSync,
} from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { Worker } from "node:worker_threads";
import { openDatabase } from "../../../../../src/actors/runtime/threads/disk/file_lock.ts";
import { lockRun } from "../../../../../src/actors/runtime/threads/disk/folder_lock.ts";
import { foreignOwner } from "../../../../p2p/cluster/foreign_owner.ts";
import { eventually } from "../../../../support/eventually.ts";
import { tempDir } from "../../../../support/temp_dir.ts";
import { FOLDER_LOCK, lockInOtherProcess } from "./lock_owner.ts";

test("a blocked process keeps its lock, and a killed one loses it at once", async () => {
  await using dir = await tempDir();
  {
    await using owner = await lockInOtherProcess(dir.path);
    utimesSync(join(dir.path, "lock"), 1, 1);
    assert.throws(() => lockRun(dir.path), { message: new RegExp(`process ${owner.pid} holds`) });
  }
  lockRun(dir.path)[Symbol.dispose]();
  assert.deepEqual(readdirSync(dir.path), []);
});

test("a path that is too long for a lock is named as the cause", {
  skip: process.platform === "win32" && "Windows has another limit",
}, async () => {
  await using dir = await tempDir();
  const folder = join("a".repeat(250), "b".repeat(250));
  await dir.write(join(folder, "file"), "");
  assert.throws(() => lockRun(join(dir.path, folder)), /path of at most 504 bytes/);
});

test("a lock survives its renewal, and a refused attempt of its own process", async () => {
  await using dir = await tempDir();
  await dir.write("real/file", "");
  symlinkSync(join(dir.path, "real"), join(dir.path, "link"), "junction");
  using _lock = lockRun(join(dir.path, "link"));
  const renewedAt = () => statSync(join(dir.path, "real", "lock")).mtimeMs;
  const first = renewedAt();
  await eventually("the lock to be renewed", () => renewedAt() !== first);
  assert.throws(() => lockRun(join(dir.path, "real")), { code: "invalid_option" });
  await using other = await lockInOtherProcess(join(dir.path, "real"));
  assert.match(other.outcome, new RegExp(`process ${process.pid} holds`));
});

test("a process keeps its folder after it has read its lock file", {
  skip: process.platform !== "linux" && "only Linux lists the open files of a process",
}, async () => {
  await using dir = await tempDir();
  using _lock = lockRun(dir.path);
  readFileSync(join(dir.path, "lock"));
  await using other = await lockInOtherProcess(dir.path);
  assert.match(other.outcome, new RegExp(`process ${process.pid} holds`));
});

test("a thread holds its lock until it is terminated", async () => {
  await using dir = await tempDir();
  const code = `const { parentPort, workerData } = require("node:worker_threads");
    parentPort.on("message", () => {});
    import(workerData.url).then(({ lockRun }) => {
      lockRun(workerData.folder);
      parentPort.postMessage("locked");
    });`;
  await using owner = new Worker(code, {
    eval: true,
    workerData: { url: FOLDER_LOCK, folder: dir.path },
  });
  await once(owner, "message");
  assert.throws(() => lockRun(dir.path), { code: "invalid_option" });
  await owner.terminate();
  await eventually("the lock to be free", () => {
    try {
      lockRun(dir.path)[Symbol.dispose]();
      return true;
    } catch {
      return false;
    }
  });
});

test("a lock on a file that its owner has just removed does not count", async (t) => {
  await using dir = await tempDir();
  let owner = lockRun(dir.path);
  using database = openDatabase(":memory:");
  const prototype = Object.getPrototypeOf(database);
  const { exec } = prototype;
  // The folder changes its owner after the next attempt has opened the file.
  const mock = t.mock.method(prototype, "exec", function (this: unknown, sql: string) {
    mock.mock.restore();
    owner[Symbol.dispose]();
    owner = lockRun(dir.path);
    return exec.call(this, sql);
  });
  assert.throws(() => lockRun(dir.path), { code: "invalid_option" });
  owner[Symbol.dispose]();
});

for (
  const [failure, expected] of Object.entries({
    "database or disk is full": /The disk is full/,
    "disk I/O error": /The file system has no locks/,
    "database is locked": /a file system with locks/,
  })
) {
  test(`the error names the folder if SQLite always reports "${failure}"`, async (t) => {
    await using dir = await tempDir();
    await dir.write("votes/file", "");
    using database = openDatabase(":memory:");
    const { mock } = t.mock.method(Object.getPrototypeOf(database), "exec", () => {
      throw new Error(failure);
    });
    t.after(() => mock.restore());
    assert.throws(() => lockRun(join(dir.path, "votes")), expected);
    assert.throws(() => lockRun(join(dir.path, "votes")), /votes/);
  });
}

test("an owner of 0.13.0 keeps its lock while it renews the file", async () => {
  await using dir = await tempDir();
  {
    await using _owner = await foreignOwner(join(dir.path, "lock"));
    assert.throws(() => lockRun(dir.path), { code: "invalid_option", message: /process 1 holds/ });
  }
  utimesSync(join(dir.path, "lock"), 1, 1);
  using _lock = lockRun(dir.path);
  assert.deepEqual(readdirSync(dir.path), ["lock"]);
});

test("a suspended owner of 0.13.0 keeps its lock, unless its process ID was reused", {
  skip: process.platform !== "linux" && "only Linux tells when a process was started",
}, async () => {
  await using dir = await tempDir();
  const start = readFileSync(`/proc/${process.ppid}/stat`, "utf8").split(") ")[1]!.split(" ")[19];
  async function writeLock(startedAt: string): Promise<void> {
    await dir.write("lock", `${process.ppid}\nhost\n${startedAt}\n`);
    utimesSync(join(dir.path, "lock"), 1, 1);
  }
  await writeLock(start!);
  assert.throws(() => lockRun(dir.path), { code: "invalid_option" });
  await writeLock(`${start}1`);
  using _lock = lockRun(dir.path);
});

test("the lock of a killed 0.13.0 on this machine is taken without a wait", {
  skip: process.platform !== "linux" && "only Linux tells when a process was started",
}, async (t) => {
  await using dir = await tempDir();
  const namespace = `${hostname()} ${readlinkSync("/proc/self/ns/pid")}`;
  await dir.write("lock", `${process.ppid}\n${namespace}\n-1\n`);
  t.mock.method(Atomics, "wait", () => assert.fail("The thread was blocked."));
  using _lock = lockRun(dir.path);
});
