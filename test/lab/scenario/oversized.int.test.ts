import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { parseScenario, readScenario } from "../../../src/lab/scenario/mod.ts";
import { tempDir } from "../../support/temp_dir.ts";

test("readScenario() accepts a file of 8 MiB, and rejects a larger file unparsed", async () => {
  await using dir = await tempDir();
  const path = join(dir.path, "a.yaml");
  await writeFile(path, "scenario: a\n#".padEnd(8 * 2 ** 20, "x"));
  assert.equal((await readScenario(path)).schedule.name, "a");
  await writeFile(path, "]".repeat(8 * 2 ** 20 + 1));
  await assert.rejects(readScenario(path), { code: "scenario", message: /larger than 8.0 MiB/ });
});

test("parseScenario() names deep nesting as the cause of its error", async () => {
  for (const depth of [300, 20_000]) {
    for (const value of ["[".repeat(depth) + "]".repeat(depth), `\n  ${"- ".repeat(depth)}x`]) {
      await assert.rejects(parseScenario(`params: ${value}\nscenario: a\n`), {
        code: "scenario",
        message: /nested more than 256 levels deep/,
      });
    }
  }
});

test("parseScenario() stops at the bracket that is too deep", async () => {
  const deep = "[".repeat(1_000_000);
  await assert.rejects(parseScenario(`scenario: a\nparams: ${deep}`), ({ message }: Error) => {
    assert.match(message, /:2:264\b.*nested more than 256 levels deep/s);
    return message.length < 1_000;
  });
});
