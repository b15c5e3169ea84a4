// Runs the scenario files of the manual. None of them may cause a note in its summary.

import assert from "node:assert/strict";
import { mkdir, readdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { NEEDS_BASH } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { createSandbox, typeLine } from "./shell.ts";
import { ON_DENO, ROOT } from "./troupe.ts";
import { tasksOf } from "./tutorial.ts";

const read = (page: string) => readFile(new URL(`docs/${page}`, ROOT), "utf8");

/** Saves the files of the supervision tree tutorial, as they are after its last step. */
async function saveTutorial(folder: string): Promise<void> {
  await mkdir(join(folder, "node_modules"));
  await symlink(fileURLToPath(ROOT), join(folder, "node_modules", "troupe"), "junction");
  await writeFile(join(folder, "package.json"), '{ "type": "module" }');
  for (const task of tasksOf(await read("how-to/test_your_supervision_tree.md"))) {
    if ("file" in task) await writeFile(join(folder, task.file), task.text);
  }
}

const PAGES = (await readdir(fileURLToPath(new URL("docs", ROOT)), { recursive: true }))
  .filter((name) => name.endsWith(".md"));

for (const page of PAGES) {
  const blocks = [...(await read(page)).matchAll(/^```yaml\n([^]*?)^```$/gm)];
  if (blocks.length === 0) continue;
  // The tests of the guides run further seeds.
  const runs = page.startsWith("how-to") ? 1 : 3;
  test(
    `the scenario files in ${page} pass without a note`,
    { skip: NEEDS_BASH || ON_DENO },
    async () => {
      await using dir = await tempDir();
      const sandbox = await createSandbox(dir.path);
      await saveTutorial(dir.path);
      for (const [, scenario = ""] of blocks) {
        await writeFile(join(dir.path, "page.yaml"), scenario);
        const { code, output } = await typeLine(
          `troupe run page.yaml --runs ${runs} --jobs 1 --no-trace`,
          sandbox,
        );
        assert.equal(code, 0, `${scenario}\n${output}`);
        assert.doesNotMatch(output, /^ +! /m, `${scenario}\n${output}`);
      }
    },
  );
}
