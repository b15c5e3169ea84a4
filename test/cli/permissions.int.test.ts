import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { ON_DENO, troupe } from "../docs/troupe.ts";
import { tempDir } from "../support/temp_dir.ts";

test("troupe prints a one-line hint if Deno denies access to the environment", {
  skip: !ON_DENO && "Node forbids nothing",
}, async () => {
  const { code, output } = await troupe(["--version"], ".", { permissions: ["--allow-read"] });
  assert.equal(code, 2);
  assert.match(output, /^error: .* Run troupe with -A, [^\n]*\n$/);
});

test("a command that Deno denies a permission names the missing flag", {
  skip: !ON_DENO && "Node forbids nothing",
}, async () => {
  await using dir = await tempDir();
  const permissions = ["-A", "--deny-write"];
  const { code, output } = await troupe(["init", "lab"], dir.path, { permissions });
  assert.equal(code, 2, output);
  assert.match(output, /--allow-write/);
  assert.doesNotMatch(output, /bug in troupe/);
});

test("troupe check needs no access to system information", {
  skip: !ON_DENO && "Node forbids nothing",
}, async () => {
  await using dir = await tempDir();
  await writeFile(join(dir.path, "a.yaml"), "scenario: a\n");
  const permissions = ["--allow-read", "--allow-env"];
  const { code, output } = await troupe(["check", "a.yaml"], dir.path, { permissions });
  assert.equal(code, 0, output);
});
