import assert from "node:assert/strict";
import { test } from "node:test";
import { runProgram } from "./run_program.ts";

const CASES = [
  ["warns once of a view that covers part of its buffer", "slice", 1],
  ["warns once of a part of a large buffer", "largeSlice", 1],
  ["does not warn if the buffer is listed", "listed", 0],
  ["does not warn of a view of a whole buffer", "whole", 0],
  ["does not warn of a pooled Buffer, which is copied", "pooled", 0],
];

for (const [behavior, kind, count] of CASES) {
  test(`transfer() ${behavior}`, async () => {
    const { code, output } = await runProgram("partial_transfers.ts", [kind]);
    const warnings = output.match(/moved a whole buffer/g) ?? [];
    assert.deepEqual([code, warnings.length], [0, count], output);
  });
}
