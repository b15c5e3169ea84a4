import assert from "node:assert/strict";
import { existsSync, mkdirSync, renameSync, symlinkSync, unlinkSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { testCluster } from "../../cluster/support.ts";
import { eventually } from "../../../support/eventually.ts";
import { tempDir } from "../../../support/temp_dir.ts";

test("a peer keeps its download records if the target of a symlinked download folder moves", {
  skip: process.platform === "win32" && "symlinks need Developer Mode",
}, async () => {
  await using dir = await tempDir();
  const [link, before, after] = ["peer-2", "before", "after"].map((name) => join(dir.path, name));
  mkdirSync(before!);
  symlinkSync(before!, link!);
  await using running = await testCluster(
    { "peer-1": { "d/a": "1", "e/a": "2" } },
    { peers: 2, downloads: dir.path },
  );
  const { cluster } = running;
  await cluster.peer(2).downloadFolder("d");

  renameSync(before!, after!);
  unlinkSync(link!);
  symlinkSync(after!, link!);
  await cluster.peer(2).downloadFolder("e");
  await cluster.restart(2);

  await eventually("both downloads to be shared", async () => {
    assert.deepEqual((await cluster.peer(2).files()).map(({ name }) => name), ["d/a", "e/a"]);
    return true;
  });
  assert.equal(existsSync(before!), false);
});
