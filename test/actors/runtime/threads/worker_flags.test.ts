import assert from "node:assert/strict";
import { test } from "node:test";
import { parseFlags } from "../../../../src/actors/runtime/threads/worker_flags.ts";

test("parseFlags() reads the quotes of NODE_OPTIONS, and keeps each value with its flag", () => {
  const nodeOptions = String.raw`  --import=tsx -r "C:\\My Code\\a \"b\".js" --title="x y" `;
  assert.deepEqual(parseFlags(nodeOptions, ["--require", "c d.js", "--expose-gc"]), [
    ["--import=tsx"],
    ["-r", String.raw`C:\My Code\a "b".js`],
    ["--title=x y"],
    ["--require", "c d.js"],
    ["--expose-gc"],
  ]);
});
