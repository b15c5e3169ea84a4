import assert from "node:assert/strict";
import { readFile, utimes } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { moveEarlyFolder } from "../../../../src/p2p/cluster/network/early_folder.ts";
import { tempDir } from "../../../support/temp_dir.ts";

test("a machine keeps the votes of its latest run, even if an older folder changed later", async () => {
  await using dir = await tempDir();
  const writeRun = async (name: string, startedAt: number, changedAt: number): Promise<void> => {
    const run = `.troupe/runs/${name}`;
    await dir.write(`${run}/network`, "network-id\n");
    await dir.write(`${run}/state/north-1/election`, `votes of ${name}`);
    await utimes(join(dir.path, run, "network"), startedAt, startedAt);
    await utimes(join(dir.path, run), changedAt, changedAt);
  };
  await writeRun("a", 1_000, 9_000);
  await writeRun("b", 3_000, 3_000);
  await writeRun("c", 2_000, 2_000);
  const folder = join(dir.path, ".troupe/machines/north");
  moveEarlyFolder(dir.path, "north", folder);
  assert.equal(await readFile(join(folder, "state/north-1/election"), "utf8"), "votes of b");
});
