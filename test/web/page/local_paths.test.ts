import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { createPathRemover } from "../../../src/web/page/report/local_paths.ts";

const project = resolve("/srv/my lab (2)");
const removePaths = createPathRemover([resolve("/"), project]);

test("a report's paths become relative, also in commands, stack traces and moved runs", () => {
  const file = join(project, "a.mjs");
  assert.deepEqual(
    removePaths({
      command: `troupe run '${file}'`,
      errors: [{ stack: `at f (${pathToFileURL(file)}:3:1)` }],
      library: "at g (file:///old/project/node_modules/x/y.js:3:1)",
      folder: project,
      moved: "/old/project/.troupe/runs/1/a.bin",
    }),
    {
      command: "troupe run 'a.mjs'",
      errors: [{ stack: "at f (a.mjs:3:1)" }],
      library: "at g (node_modules/x/y.js:3:1)",
      folder: ".",
      moved: ".troupe/runs/1/a.bin",
    },
  );
});

test("a relative path that climbs to the root loses its folders too", () => {
  assert.deepEqual(removePaths([`../..${join(project, "a.yaml")}`]), ["a.yaml"]);
});

test("text that only resembles a local path stays unchanged", () => {
  const texts = [
    "GET /users/1",
    "1MiB/s",
    'tells b: load("/srv/app/node_modules/x.js")',
    `${project}-2/a`,
    "https://example.com/a/node_modules/b",
  ];
  assert.deepEqual(removePaths([...texts]), texts);
});
