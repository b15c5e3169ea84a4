import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { root } from "../root.ts";

const { findGroup, GROUP_TITLES } = await import(
  pathToFileURL(join(root(), "scripts/site/api_groups.mjs")).href
);

test("findGroup() groups an export by its task", () => {
  assert.equal(findGroup("supervisor", "src/actors/supervision/supervisor.ts"), "Supervise actors");
  assert.equal(
    findGroup("createPool", "src/actors/pool/pool.ts"),
    "Run tasks in a worker pool",
  );
  assert.equal(findGroup("DiskError", "src/actors/disk.ts"), "Handle errors");
});

test("findGroup() returns a listed group for an export from an unknown folder", () => {
  assert.ok(GROUP_TITLES.includes(findGroup("newFeature", "src/new_folder/mod.ts")));
});
