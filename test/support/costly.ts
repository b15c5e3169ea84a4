import process from "node:process";
import { test } from "node:test";

/** Lets the runner count the test apart from skipped tests. See `scripts/test/notices.mjs`. */
function omit(title: string): Promise<void> {
  process.stderr.write('[troupe test] {"kind":"omitted"}\n');
  return test(title, { skip: true }, () => {});
}

/**
 * `costly.test()` defines a test that the quick suite omits, and that every other run includes. Use
 * it for a test that needs more than 0.3 s of CPU time even with its smallest input, and keep a
 * cheap test of the same code.
 */
export const costly = { test: process.env["TEST_COSTLY"] === "0" ? omit as typeof test : test };
