import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { root } from "../root.ts";

const { filesUnder } = await import(pathToFileURL(join(root(), "scripts/files.mjs")).href);
const files: string[] = filesUnder("test/known_issues");
const read = (path: string): string => readFileSync(join(root(), path), "utf8");

test("each known issue has both an entry in the manual and a test", () => {
  const entries = [...read("docs/reference/known_issues.md").matchAll(/^### (.*)$/gm)]
    .map(([, heading]) => heading);
  const tested = files.filter((path) => path.endsWith(".test.ts"))
    .flatMap((path) => [...read(path).matchAll(/^\s*knownIssue\(\s*(["'])(.*?)\1,/gm)])
    .map(([, , heading]) => heading);
  assert.deepEqual([...new Set(tested)].sort(), entries.sort());
});

test("test/known_issues/ has no regular tests, which the runner would count as defects", () => {
  assert.deepEqual(files.filter((path) => /^\s*(test|it)\(/m.test(read(path))), []);
});
