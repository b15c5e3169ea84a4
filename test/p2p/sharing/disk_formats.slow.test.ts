// Runs the sharing tests again on simulated disks that ignore case or have no hard links.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import process from "node:process";
import { test } from "node:test";
import { root } from "../../root.ts";
import { DISK_FORMATS } from "../../support/disk_format.ts";
import { budget } from "../../support/budget.ts";

const RUNNER = [..."deno" in process.versions ? ["run", "-A"] : [], "scripts/test.mjs"];
const SLOW_FILES = [
  "cluster/following.",
  "cluster/random_folders.",
  "cluster/sharing_now.",
  "/download_property.",
];
const FILES = [
  ...budget([], SLOW_FILES),
  "peer/sync/following.",
  "peer/index/shared_files.",
  "/bundle.",
  "/download.",
  "/ignore_rules.",
];

for (const format of Object.keys(DISK_FORMATS)) {
  test(`the sharing tests pass with TEST_DISK=${format}`, () => {
    // With this variable, Node would report its results to an outer `node --test`.
    const { NODE_TEST_CONTEXT: _outer, ...env } = process.env;
    const { status, stdout, stderr } = spawnSync(process.execPath, [...RUNNER, ...FILES], {
      cwd: root(),
      env: { ...env, TEST_DISK: format },
      encoding: "utf8",
    });
    assert.equal(status, 0, stdout + stderr);
  });
}
