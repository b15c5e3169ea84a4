import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readdir } from "node:fs/promises";
import module from "node:module";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { ON_DENO, ROOT } from "../docs/troupe.ts";
import { tempDir } from "../support/temp_dir.ts";

const MAIN = fileURLToPath(new URL("dist/src/cli/main.js", ROOT));
const skip = (ON_DENO || !("enableCompileCache" in module)) && "the runtime has no compile cache";

async function assertPrintsVersion(temporaryFolder: string): Promise<void> {
  const env = { TMPDIR: temporaryFolder, TEMP: temporaryFolder };
  const ran = await promisify(execFile)(process.execPath, [MAIN, "--version"], { env });
  assert.match(ran.stdout, /^\d+\.\d+\.\d+/);
  assert.equal(ran.stderr, "");
}

test("the command keeps its compiled modules in Node's cache", { skip }, async () => {
  await using dir = await tempDir();
  await assertPrintsVersion(dir.path);
  const cache = join(dir.path, "node-compile-cache");
  const entries = await readdir(cache, { recursive: true, withFileTypes: true });
  assert.ok(entries.some((entry) => entry.isFile()));
});

test("the command works without a warning if it cannot create the cache", { skip }, async () => {
  await using dir = await tempDir();
  await dir.write("node-compile-cache", "a file in place of the folder");
  await assertPrintsVersion(dir.path);
});
