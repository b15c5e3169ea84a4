import assert from "node:assert/strict";
import { test } from "node:test";
import { moduleUrl } from "../../../../src/actor.ts";

test("moduleUrl maps a TypeScript extension only if the calling module is compiled", () => {
  const cases = [
    ["a.ts", "main.ts", "a.ts"],
    ["a.ts", "main.js", "a.js"],
    ["a.ts", "main.mts", "a.ts"],
    ["a.ts", "main.tsx", "a.ts"],
    ["a.ts", "main.mjs", "a.js"],
    ["a.mts", "main.ts?v=1", "a.mts"],
    ["a.mts", "main.mts", "a.mts"],
    ["a.mts", "main.mjs", "a.mjs"],
    ["a.mjs", "main.js", "a.mjs"],
  ];
  for (const [path, base, expected] of cases) {
    assert.equal(moduleUrl(`./${path}`, `file:///app/${base}`).href, `file:///app/${expected}`);
  }
});

test("moduleUrl explains an undefined base", () => {
  assert.throws(() => moduleUrl("./a.ts", undefined as never), /CommonJS bundle.*pathToFileURL/);
});
