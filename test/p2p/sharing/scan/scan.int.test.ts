import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, renameSync, symlinkSync } from "node:fs";
import process from "node:process";
import { describe, it } from "node:test";
import type { Disk } from "../../../../src/actors/mod.ts";
import { DiskError } from "../../../../src/actors/mod.ts";
import { threadDisk } from "../../../../src/actors/runtime/threads/disk/disk.ts";
import { MissingFolderError, scanFolder } from "../../../../src/p2p/sharing/mod.ts";
import { tempDir } from "../../../support/temp_dir.ts";
import { MemoryDisk } from "../memory_disk.ts";
import { virtualClock } from "../virtual_clock.ts";

const clock = virtualClock();
const ports = { disk: threadDisk(), clock };
const posix = process.platform !== "win32";

describe("scanFolder()", () => {
  it("lists the files of all subfolders in order, with their metadata", async () => {
    await using dir = await tempDir();
    await dir.write("b.txt", "bb");
    await dir.write("a/z/deep.txt", "");
    await dir.write("a/y.txt", "yyy");
    await dir.write("日本 é.txt", "x");
    const { root, files, refused } = await scanFolder(ports, dir.path);
    assert.equal(root, dir.path);
    assert.deepEqual(files.map(({ name, size }) => [name, size]), [
      ["a/y.txt", 3],
      ["a/z/deep.txt", 0],
      ["b.txt", 2],
      ["日本 é.txt", 1],
    ]);
    assert.deepEqual(refused, []);
    for (const { name: _name, path, ...facts } of files) {
      const { device: _device, ...stat } = (await ports.disk.stat(path))!;
      assert.deepEqual(stat, { kind: "file", ...facts });
    }
  });

  it("skips .troupe folders", async () => {
    await using dir = await tempDir();
    await dir.write(".troupe/x.part", "x");
    await dir.write("a/.troupe/x.part", "x");
    await dir.write("a/b", "x");
    const { files, refused } = await scanFolder(ports, dir.path);
    assert.deepEqual(files.map(({ name }) => name), ["a/b"]);
    assert.deepEqual(refused, []);
  });

  it("follows no symlink to a file or folder", { skip: !posix }, async () => {
    await using outside = await tempDir();
    await outside.write("secret.txt", "s");
    await using dir = await tempDir();
    await dir.write("a.txt", "a");
    symlinkSync(`${outside.path}/secret.txt`, `${dir.path}/file`);
    symlinkSync(outside.path, `${dir.path}/folder`);
    symlinkSync(dir.path, `${dir.path}/loop`);
    symlinkSync("/nowhere", `${dir.path}/dangling`);
    const { files, refused } = await scanFolder(ports, dir.path);
    assert.deepEqual(files.map(({ name }) => name), ["a.txt"]);
    assert.deepEqual(
      refused,
      ["dangling", "file", "folder", "loop"].map((name) => ({
        name: `"${name}"`,
        why: "it is a symlink to an absolute path",
      })),
    );
  });

  it("does not open unchanged files again", async () => {
    const disk = new MemoryDisk(clock);
    for (const name of ["as it was", "written"]) disk.put(`/root/${name}`, new Uint8Array(3));
    const first = await scanFolder({ disk, clock }, "/root");
    disk.put("/root/written", new Uint8Array(4));
    const opened: string[] = [];
    disk.fault = (operation, path) => {
      if (operation === "open") opened.push(path);
      return undefined;
    };
    const { files } = await scanFolder({ disk, clock }, "/root", {
      known: (path) => first.files.find((file) => file.path === path),
    });
    assert.deepEqual(files.map(({ size }) => size), [3, 4]);
    assert.deepEqual(opened, ["/root/written"]);
  });

  it("scans a root folder that is given as a symlink", { skip: !posix }, async () => {
    await using dir = await tempDir();
    await dir.write("real/a.txt", "a");
    symlinkSync(`${dir.path}/real`, `${dir.path}/link`);
    const { root, files } = await scanFolder(ports, `${dir.path}/link`);
    assert.equal(root, `${dir.path}/real`);
    assert.equal(files[0]!.path, `${dir.path}/real/a.txt`);
  });

  it(
    "does not enter a folder that was replaced by a symlink after it was listed",
    { skip: !posix },
    async () => {
      await using outside = await tempDir();
      await outside.write("secret.txt", "s");
      await using dir = await tempDir();
      await dir.write("a/a.txt", "a");
      const disk: Disk = {
        ...ports.disk,
        async list(path) {
          const entries = await ports.disk.list(path);
          if (path === dir.path) {
            renameSync(`${dir.path}/a`, `${outside.path}/moved`);
            symlinkSync(outside.path, `${dir.path}/a`);
          }
          return entries;
        },
      };
      const { files, refused } = await scanFolder({ disk, clock }, dir.path);
      assert.deepEqual(files, []);
      assert.deepEqual(refused, [{ name: '"a"', why: "it points outside the shared folder" }]);
    },
  );

  it("rejects special files", { skip: !posix }, async (t) => {
    await using dir = await tempDir();
    try {
      execFileSync("mkfifo", [`${dir.path}/fifo`]);
    } catch {
      return t.skip("no mkfifo here");
    }
    const { files, refused } = await scanFolder(ports, dir.path);
    assert.deepEqual(files, []);
    assert.deepEqual(refused, [{ name: '"fifo"', why: "it is not a regular file" }]);
  });

  it("reports unsafe names in escaped form, and continues", { skip: !posix }, async () => {
    await using dir = await tempDir();
    for (const name of ["a.", "CON", "b\u001b[31m", "c\\d", "good", "..."]) {
      await dir.write(name, "");
    }
    mkdirSync(`${dir.path}/NUL.d`);
    await dir.write("NUL.d/inner", "");
    const { files, refused } = await scanFolder(ports, dir.path);
    assert.deepEqual(files.map(({ name }) => name), ["CON", "NUL.d/inner", "a.", "good"]);
    assert.deepEqual(refused.map(({ name }) => name), [
      '"..."',
      '"b\\u{1b}[31m"',
      '"c\\u{5c}d"',
    ]);
  });

  it("continues after unreadable files and folders", async () => {
    const disk = new MemoryDisk(clock);
    disk.put("/root/a", new Uint8Array(1));
    disk.put("/root/b", new Uint8Array(1));
    disk.put("/root/locked/c", new Uint8Array(1));
    disk.put("/root/z", new Uint8Array(1));
    disk.fault = (operation, path) => {
      if (operation === "open" && path === "/root/b") return "EACCES";
      if (operation === "list" && path === "/root/locked") return "EACCES";
      if (operation === "open" && path === "/root/z") return "ENOENT";
      return undefined;
    };
    const { files, refused } = await scanFolder({ disk, clock }, "/root");
    assert.deepEqual(files.map(({ name }) => name), ["a"]);
    assert.deepEqual(refused.map(({ name, why }) => `${name} ${why}`), [
      '"b" permission denied',
      '"locked" permission denied',
      '"z" it does not exist, or its name is not valid UTF-8',
    ]);
    assert.equal(disk.openFiles, 0);
  });

  it("reports why a folder cannot be shared", async () => {
    await using dir = await tempDir();
    const file = await dir.write("a", "");
    await assert.rejects(scanFolder(ports, `${dir.path}/none`), (error) => {
      assert.ok(error instanceof MissingFolderError && error.cause instanceof DiskError);
      assert.match(error.message, /none" cannot be shared: it does not exist/);
      return true;
    });
    await assert.rejects(scanFolder(ports, file), /cannot be shared: it is not a folder/);
  });

  it("includes at most maxFiles files", async () => {
    const disk = new MemoryDisk(clock);
    for (let i = 0; i < 5; i++) disk.put(`/root/${i}`, new Uint8Array(1));
    const { files, refused } = await scanFolder({ disk, clock }, "/root", { maxFiles: 3 });
    assert.equal(files.length, 3);
    assert.deepEqual(refused, [{ name: '"2 more"', why: "the limit is 3 files" }]);
  });

  it("stops when its signal is aborted", async () => {
    await using dir = await tempDir();
    await dir.write("a", "");
    const why = new Error("enough");
    await assert.rejects(scanFolder(ports, dir.path, { signal: AbortSignal.abort(why) }), why);
  });
});
