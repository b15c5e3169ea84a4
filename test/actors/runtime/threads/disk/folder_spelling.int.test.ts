// scripts/checks/wine.sh also runs this file, because Windows ignores the case of names.
import assert from "node:assert/strict";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { threadDisk } from "../../../../../src/actors/runtime/threads/disk/disk.ts";
import { lockDownloads } from "../../../../../src/actors/runtime/threads/disk/folder_lock.ts";
import { eventually } from "../../../../support/eventually.ts";
import { tempDir } from "../../../../support/temp_dir.ts";

/**
 * Creates a folder, and returns two spellings of its path. On a case-sensitive disk, the typed
 * spelling is a symlink that only `realpathSync.native` resolves.
 */
function createFolder(t: TestContext, parent: string): { real: string; typed: string } {
  const [real, typed] = [join(parent, "Documents"), join(parent, "documents")];
  fs.mkdirSync(real);
  if (fs.existsSync(typed)) return { real, typed };
  fs.symlinkSync(real, typed);
  const original = fs.realpathSync;
  const keepSpelling = (path: string): string => path === typed ? path : original(path);
  replaceRealpath(Object.assign(keepSpelling, { native: original.native }));
  t.after(() => replaceRealpath(original));
  return { real, typed };
}

function replaceRealpath(realpathSync: unknown): void {
  Object.assign(fs, { realpathSync });
  syncBuiltinESMExports();
}

describe("a folder whose name is typed in another case", () => {
  it("is watched under the path that scans use", async (t) => {
    await using dir = await tempDir();
    const { typed } = createFolder(t, dir.path);
    const disk = threadDisk();
    const stop = new AbortController();
    const changes: (string | undefined)[] = [];
    const watching = disk.watch!(typed, (path) => changes.push(path), stop.signal);
    try {
      const reported = await eventually("a reported change", () => {
        fs.writeFileSync(join(typed, "new.txt"), "new");
        return changes.find((path) => path?.endsWith("new.txt"));
      });
      assert.equal(reported, join(await disk.realPath(typed), "new.txt"));
    } finally {
      stop.abort();
      await watching;
    }
  });

  it("cannot be locked twice for downloads", async (t) => {
    await using dir = await tempDir();
    const { real, typed } = createFolder(t, dir.path);
    using _lock = lockDownloads(real);
    assert.throws(() => lockDownloads(typed), { code: "invalid_option" });
  });
});
