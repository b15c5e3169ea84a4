import assert from "node:assert/strict";
import { mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { NEEDS_BASH } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { typeHere } from "./here.ts";
import { createSandbox } from "./shell.ts";
import { ON_DENO, ROOT } from "./troupe.ts";
import { tasksOf } from "./tutorial.ts";
import { budget } from "../support/budget.ts";

const read = (path: string): Promise<string> => readFile(new URL(path, ROOT), "utf8");

const wordsOf = (line: string): string[] => line.trim().split(/\s+/);

/** The number of values that run of each numeric `--matrix`. Named values always run. */
const MAX_VALUES = budget(2, Infinity);

/** Returns a command with fewer settings, and the values that it omits from each `--matrix`. */
function narrowMatrix(command: string): { narrowed: string; omitted: string[][] } {
  const omitted: string[][] = [];
  const narrowed = command.replace(/(?<=--matrix [^\s=]+=)\S+/g, (list) => {
    const values = list.split(",");
    omitted.push(/^\d/.test(list) ? values.splice(MAX_VALUES) : []);
    return values.join();
  });
  return { narrowed, omitted };
}

async function runGuide(page: string, taskCount: number): Promise<void> {
  await using dir = await tempDir();
  const sandbox = await createSandbox(dir.path);
  await mkdir(join(dir.path, "node_modules"));
  await symlink(fileURLToPath(ROOT), join(dir.path, "node_modules", "troupe"), "junction");
  await writeFile(join(dir.path, "package.json"), '{ "type": "module" }');
  const tasks = tasksOf(await read(page));
  assert.equal(tasks.length, taskCount);
  for (const task of tasks) {
    if ("file" in task) {
      await writeFile(join(dir.path, task.file), task.text);
      continue;
    }
    const { narrowed, omitted } = narrowMatrix(task.command);
    // On a busy machine, a live run may have no leader to crash.
    const line = narrowed.replace(/^npx /, "").replace(/--runs \d+/, "--runs 1")
      .replace("--live", "--sim");
    const { code, output, stdout } = await typeHere(line, sandbox);
    assert.equal(code, 0, `$ ${line}\n${output}`);
    const [header, ...rows] = task.prints.map(wordsOf).filter((cells) =>
      !omitted.some((values, column) => values.includes(cells[column]))
    );
    if (header === undefined) continue;
    const printed = stdout.split("\n").map(wordsOf);
    const start = printed.findIndex((words) => words.join() === header.join());
    assert.ok(start >= 0, `$ ${line}\n${output}`);
    for (const [i, [setting]] of rows.entries()) {
      const row = printed[start + 1 + i]!;
      assert.equal(row[0], setting, output);
      assert.ok(row.includes("ms") && !row.includes("-"), output);
    }
  }
}

for (
  const [page, taskCount] of Object.entries({
    "docs/how-to/run_an_experiment.md": 4,
    "examples/swarms/README.md": 6,
    "examples/elections/README.md": 9,
    "examples/policies/README.md": 8,
    "examples/load/README.md": 2,
  })
) {
  test(`each command of ${page} prints its columns, with a figure in every row`, {
    skip: NEEDS_BASH || ON_DENO,
  }, () => runGuide(page, taskCount));
}

test("the README of the policies shows the modules that its commands run", async () => {
  const shown = tasksOf(await read("examples/policies/README.md")).filter((task) => "file" in task);
  assert.equal(shown.length, 3);
  for (const { file, text } of shown) {
    assert.equal(text, `// ${file}\n${await read(`examples/policies/${file}`)}`);
  }
});
