import assert from "node:assert/strict";
import { mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { NEEDS_BASH } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { createSandbox, typeLine } from "./shell.ts";
import { ON_DENO, ROOT } from "./troupe.ts";
import { missingFrom, tasksOf } from "./tutorial.ts";

const PAGE = new URL("docs/how-to/test_in_code.md", ROOT);

test(
  "following the guide to tests in code finds both bugs and fixes them",
  { skip: NEEDS_BASH || ON_DENO },
  async () => {
    await using dir = await tempDir();
    const sandbox = await createSandbox(dir.path);
    await mkdir(join(dir.path, "node_modules"));
    await symlink(fileURLToPath(ROOT), join(dir.path, "node_modules", "troupe"), "junction");
    const library = join("node_modules", "p-retry");
    await symlink(join(fileURLToPath(ROOT), library), join(dir.path, library), "junction");
    await writeFile(join(dir.path, "package.json"), '{ "type": "module" }');
    const tasks = tasksOf(await readFile(PAGE, "utf8"));
    assert.equal(tasks.length, 13);
    for (const task of tasks) {
      if ("file" in task) {
        await writeFile(
          join(dir.path, task.file),
          task.text.replace("everySeed(1_000", "everySeed(100"),
        );
        continue;
      }
      // Fewer seeds show as well that the command does what is said.
      const command = task.command.replace(/^npx /, "").replace("--seeds 500", "--seeds 40");
      const { code, output } = await typeLine(command, sandbox);
      assert.equal(code, task.exit, `$ ${command}\n${output}`);
      assert.equal(missingFrom(output, task.prints), undefined, `$ ${command}\n${output}`);
    }
  },
);

test("the program and the test that troupe init creates run successfully", {
  skip: NEEDS_BASH || ON_DENO,
}, async () => {
  await using dir = await tempDir();
  const sandbox = await createSandbox(dir.path);
  await mkdir(join(dir.path, "node_modules"));
  await symlink(fileURLToPath(ROOT), join(dir.path, "node_modules", "troupe"), "junction");
  const line =
    "troupe init -q > /dev/null && node actors/main.mjs && troupe test actors/counter.test.mjs --seeds 5";
  const { code, output } = await typeLine(line, sandbox);
  assert.equal(code, 0, output);
  assert.match(
    output,
    /^1\n1 distinct message ordering.*\nInjected faults: \d+ pause[^]*\n5 seeds passed /,
  );
});
