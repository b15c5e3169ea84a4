import assert from "node:assert/strict";
import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { isSampleFile, makeBigSample, makeSampleFiles } from "../../src/cli/sample_files.ts";
import { tempDir } from "../support/temp_dir.ts";

test("the big sample can be pruned, unless the user has edited it", async () => {
  await using dir = await tempDir();
  await makeSampleFiles(dir.path, 1);
  await makeBigSample(dir.path, 1);
  const path = join(dir.path, "peer-1", "very_big.txt");
  assert.equal(await isSampleFile(path), true);
  await writeFile(path, "Mine", { flag: "r+" });
  assert.equal(await isSampleFile(path), false);
});

test("the big sample sorts last, so that a search numbers the other samples as without it", async () => {
  await using dir = await tempDir();
  const list = async () => (await readdir(join(dir.path, "peer-1"))).sort();
  await makeSampleFiles(dir.path, 1);
  const small = await list();
  await makeBigSample(dir.path, 1);
  assert.deepEqual((await list()).slice(0, -1), small);
});
