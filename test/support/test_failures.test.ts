import assert from "node:assert/strict";
import { it } from "node:test";
import { ROOT } from "../docs/troupe.ts";

const { failuresIn } = await import(new URL("scripts/test/failures.mjs", ROOT).href);

const ON_NODE = `✔ fine (0.9ms)
✖ sums (4.8ms)
  AssertionError: 1 !== 2

✖ failing tests:

test at dist/test/a.test.js:3:1
✖ sums (4.8ms)
  AssertionError: Expected values to be strictly equal:

  1 !== 2

      at TestContext.<anonymous> (test/a.test.ts:3:36)
      at Test.run (node:internal/test_runner/test:796:25) {
    code: 'ERR_ASSERTION'
  }

test at dist/test/a.test.js:6:1
✖ never ends (9.9ms)
  'Promise resolution is still pending but the event loop has already resolved'
`;

const ON_DENO = `fine ... ok (2ms)
sums ... FAILED (21ms)

 ERRORS${" "}

sums => ./test/a.test.ts:3:1
error: AssertionError: 1 !== 2
    at NodeTestContext.<anonymous> (file:///test/a.test.ts:3:36)

a suite ... a test => ./test/a.test.ts:4:1
error: TypeError: no such thing

 FAILURES${" "}

sums => ./test/a.test.ts:3:1
`;

it("failuresIn() extracts each failure's message and location from Node and Deno output", () => {
  assert.deepEqual(failuresIn(ON_NODE), [
    `✖ sums (4.8ms)
  AssertionError: Expected values to be strictly equal:
  1 !== 2
      at TestContext.<anonymous> (test/a.test.ts:3:36)`,
    `✖ never ends (9.9ms)
  'Promise resolution is still pending but the event loop has already resolved'`,
  ]);
  assert.deepEqual(failuresIn(ON_DENO), [
    `sums => ./test/a.test.ts:3:1
error: AssertionError: 1 !== 2
    at NodeTestContext.<anonymous> (file:///test/a.test.ts:3:36)`,
    `a suite ... a test => ./test/a.test.ts:4:1
error: TypeError: no such thing`,
  ]);
  assert.deepEqual(failuresIn("✔ fine (0.9ms)\n"), []);
});
