import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, it } from "node:test";
import { NEEDS_BASH } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { typeHere } from "./here.ts";
import { createSandbox } from "./shell.ts";
import { ROOT } from "./troupe.ts";
import { missingFrom, tasksOf } from "./tutorial.ts";

const PAGE = new URL("docs/how-to/lab.md", ROOT);

/**
 * Fewer seeds on one thread show as well what a command says; what it finds within its usual minute
 * depends on the machine.
 */
function typed(command: string): string {
  const seeds = command.replace("--runs 20", "--runs 8");
  return seeds.startsWith("troupe shrink ") ? `${seeds} --within 10m --jobs 1` : seeds;
}

describe("the tutorial", () => {
  it(
    "shows the real output of its commands when they run in order",
    { skip: NEEDS_BASH },
    async (t) => {
      await using dir = await tempDir();
      // The page is for those who have `troupe` on the PATH: elsewhere what is suggested begins
      // otherwise.
      const sandbox = await createSandbox(dir.path);
      const tasks = tasksOf(await readFile(PAGE, "utf8"));
      assert.ok(tasks.length >= 12, `${tasks.length} tasks`);
      for (const task of tasks) {
        if ("file" in task) {
          await writeFile(join(dir.path, task.file), task.text);
          continue;
        }
        assert.match(task.command, /^troupe /);
        const { code, output } = await typeHere(typed(task.command), sandbox);
        t.diagnostic(`$ ${task.command}: ${code}`);
        assert.equal(code, task.exit, `$ ${task.command}\n${output}`);
        const missing = missingFrom(output, task.prints);
        assert.equal(missing, undefined, `$ ${task.command}\n${output}`);
      }
    },
  );

  it("fails the check if an expected line is missing or out of order", () => {
    assert.equal(missingFrom("a 1 run\nok  7 of 9\n", ["a 2 run", "ok 3 of 4"]), undefined);
    assert.equal(missingFrom("ok 7 of 9\na 1 run\n", ["a 2 run", "ok 3 of 4"]), "ok 3 of 4");
    assert.equal(missingFrom("ok 7 of 9\n", ["FAIL 3 of 4"]), "FAIL 3 of 4");
  });
});
