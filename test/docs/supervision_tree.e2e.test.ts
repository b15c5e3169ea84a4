import assert from "node:assert/strict";
import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { NEEDS_BASH } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { createSandbox, typeLine } from "./shell.ts";
import { ON_DENO, ROOT } from "./troupe.ts";
import { missingFrom, readStoreTutorial } from "./tutorial.ts";

/** Uses fewer seeds, and keeps a loaded machine from cutting the shrinking short. */
function adapt(command: string): string {
  const line = command.replace(/^npx /, "").replace("--seeds 300", "--seeds 30");
  return line.startsWith("troupe shrink") ? `${line} --within 10m --jobs 1` : line;
}

test("the supervision tree tutorial finds, shrinks and fixes its bug", {
  skip: NEEDS_BASH || ON_DENO,
}, async () => {
  await using dir = await tempDir();
  const sandbox = await createSandbox(dir.path);
  await mkdir(join(dir.path, "node_modules"));
  await symlink(fileURLToPath(ROOT), join(dir.path, "node_modules", "troupe"), "junction");
  await writeFile(join(dir.path, "package.json"), '{ "type": "module" }');
  const tasks = await readStoreTutorial();
  assert.equal(tasks.length, 11);
  for (const task of tasks) {
    if ("file" in task) {
      await writeFile(join(dir.path, task.file), task.text);
      continue;
    }
    const { code, output } = await typeLine(adapt(task.command), sandbox);
    // Real timing decides whether a live run shows the bug, or completes a read and a write.
    const codes = task.command.includes("--live") ? [0, 1, 3] : [task.exit];
    assert.ok(codes.includes(code), `$ ${task.command}\nexit code ${code}\n${output}`);
    assert.equal(missingFrom(output, task.prints), undefined, `$ ${task.command}\n${output}`);
  }
  const { output } = await typeLine("troupe check .", sandbox);
  assert.match(output, /^2 files are valid/, "the module is not mistaken for a scenario");
});
