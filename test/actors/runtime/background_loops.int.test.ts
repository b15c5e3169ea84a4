import assert from "node:assert/strict";
import { test } from "node:test";
import { tempDir } from "../../support/temp_dir.ts";
import { runProgram } from "./run_program.ts";

for (const exit of ["stop", "quit", "crash", "kill", "shutdown"]) {
  test(`background loops end without an unhandled rejection at their actor's ${exit}`, async () => {
    await using folder = await tempDir();
    const result = await runProgram("background_loops.ts", [exit, folder.path]);
    assert.deepEqual(result, { code: 0, output: "all loops ended\n" });
  });
}
