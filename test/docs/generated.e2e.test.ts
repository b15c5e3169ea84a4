import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { root } from "../root.ts";

test("the generated parts of the docs are up to date (npm run docs)", () => {
  const runner = "deno" in process.versions ? ["run", "-A"] : [];
  const args = [...runner, join(root(), "scripts", "docs", "generate.mjs"), "--check"];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.equal(status, 0, stderr);
});
