import assert from "node:assert/strict";
import { test } from "node:test";
import { lookup } from "../../src/cli/commands/explain.ts";

const explanation = (code: string): string => lookup(code)?.text ?? "";

test("an error code is explained by the doc comment of its class", () => {
  assert.match(explanation("deadlock"), /cycle of calls/);
  assert.match(explanation("not_cloneable"), /Class instances are accepted.*lose.*private fields/);
  assert.match(explanation("timeout"), /ref\.with\(\{ timeout \}\)/);
});

test("a shared code is explained for each of its classes", () => {
  assert.match(explanation("stalled"), /^HolderStalledError: .*\n {2}StalledError: /);
});

test("a class whose code varies contributes the codes that it lists", () => {
  assert.match(explanation("bad_call"), /^Another machine rejected a call.*program\.$/);
});
