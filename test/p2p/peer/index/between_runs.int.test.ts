import assert from "node:assert/strict";
import { existsSync, rmSync } from "node:fs";
import process from "node:process";
import { test } from "node:test";
import { createCluster } from "../../../../src/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { tempDir } from "../../../support/temp_dir.ts";

test("a deletion between two runs reaches the followers of a folder that share() added", async () => {
  await using dir = await tempDir();
  for (const name of ["a", "b"]) await dir.write(`own/d/${name}`, name);
  const cwd = process.cwd();
  process.chdir(dir.path);
  using _cwd = { [Symbol.dispose]: () => process.chdir(cwd) };
  const options = { peers: 2, voters: 1, profile: "crowd", downloads: "got" } as const;
  {
    await using first = await createCluster(options);
    await first.tracker({ timeout: 60_000 });
    await first.peer(2).share(`${dir.path}/own`);
    assert.equal((await first.peer(1).downloadFolder("d", { follow: true })).files, 2);
  }
  rmSync("own/d/a");
  await using second = await createCluster(options);
  await second.peer(2).share(`${dir.path}/own`);
  await eventually("the deletion", () => !existsSync("got/peer-1/d/a"), { timeoutMs: 60_000 });
  assert.ok(existsSync("got/peer-1/d/b"));
});
