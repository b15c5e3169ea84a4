import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { DenoScopes } from "../../../src/lab/sweep/deno_scopes.ts";
import { ON_DENO } from "../../docs/troupe.ts";
import { tempDir } from "../../support/temp_dir.ts";

test("DenoScopes answers for all files below an importer from one graph", {
  skip: !ON_DENO && "only Deno has import maps",
}, async () => {
  await using dir = await tempDir();
  await dir.write("deno.json", '{ "imports": { "@/": "./" } }');
  await dir.write("main.js", 'import "@/a.js";');
  await dir.write("a.js", 'import "@/b.js";');
  await dir.write("b.js", "");
  const scopes = new DenoScopes();
  assert.match(await scopes.resolve("@/a.js", join(dir.path, "main.js")), /^file:.*\/a\.js$/);
  // A second graph would lack the mapping.
  await dir.write("deno.json", "{}");
  assert.match(await scopes.resolve("@/b.js", join(dir.path, "a.js")), /^file:.*\/b\.js$/);
});
