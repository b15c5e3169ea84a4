import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parse } from "yaml";
import { checkRuntime } from "../../src/cli/commands/doctor.ts";
import { root } from "../root.ts";

const read = (path: string): string => readFileSync(join(root(), path), "utf8");

test("engines and troupe doctor agree on the oldest supported Node version", () => {
  const range: string = JSON.parse(read("package.json")).engines.node;
  const oldest = Number(/^>=(\d+)$/.exec(range)![1]);
  assert.equal(checkRuntime({ node: `${oldest}.0.0` }).state, "ok");
  assert.equal(checkRuntime({ node: `${oldest - 1}.9.0` }).state, "wrong");
});

test("the Pages workflow uploads the folder that npm run site writes", () => {
  const steps: { uses?: string; with?: { path?: string } }[] =
    parse(read(".github/workflows/site.yml")).jobs.build.steps;
  const upload = steps.find(({ uses }) => uses?.includes("upload-pages-artifact"));
  assert.ok(
    read("scripts/site/build_site.mjs").includes(`SITE = join(root, "${upload?.with?.path}")`),
  );
});
