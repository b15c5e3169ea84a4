// Runs the scenario files of the manual. None of them may cause a note in its summary.

import assert from "node:assert/strict";
import { cp, mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { NEEDS_BASH } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { PAGES } from "./pages.ts";
import { createSandbox, typeLine } from "./shell.ts";
import { ON_DENO, ROOT } from "./troupe.ts";
import { readStoreTutorial } from "./tutorial.ts";

const read = (page: string) => readFile(new URL(page, ROOT), "utf8");

/** Saves the files of the replicated store, as they are after its tutorial's last step. */
async function saveTutorial(folder: string): Promise<void> {
  await mkdir(join(folder, "node_modules"));
  await symlink(fileURLToPath(ROOT), join(folder, "node_modules", "troupe"), "junction");
  await writeFile(join(folder, "package.json"), '{ "type": "module" }');
  await cp(new URL("examples/replicated_store", ROOT), folder, { recursive: true });
  for (const task of await readStoreTutorial()) {
    if ("file" in task) await writeFile(join(folder, task.file), task.text);
  }
}

for (const page of PAGES) {
  const blocks = [...(await read(page)).matchAll(/^```yaml\n([^]*?)^```$/gm)];
  if (blocks.length === 0) continue;
  // The tests of the guides run further seeds.
  const runs = page.startsWith("docs/reference") ? 3 : 1;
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
