import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { describe, it } from "node:test";
import { pathToFileURL } from "node:url";
import { root } from "../root.ts";
import { tempDir } from "./temp_dir.ts";

describe("the source maps of the build", { skip: "deno" in process.versions }, () => {
  it("name the sources of declarations with forward slashes", () => {
    const map = JSON.parse(readFileSync(join(root(), "dist/src/mod.d.ts.map"), "utf8"));
    assert.deepEqual(map.sources, ["../../src/mod.ts"]);
  });

  it("locate a test failure in a folder with parentheses", async () => {
    const script = pathToFileURL(join(root(), "scripts/test/source_places.mjs"));
    const { mapStackTraces } = await import(script.href);
    await using dir = await tempDir();
    const map = { version: 3, sources: ["a.ts"], names: [], mappings: "AAEA" };
    await dir.write("troupe (1)/a.js.map", JSON.stringify(map));
    const url = pathToFileURL(join(dir.path, "troupe (1)/a.js"));
    assert.match(mapStackTraces(`at run (${url}:1:1)`), /^at run \(.*troupe \(1\).a\.ts:3:1\)$/);
  });
});
