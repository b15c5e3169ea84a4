import process from "node:process";
import { test } from "node:test";

const IS_QUICK_SUITE = process.env["TEST_COSTLY"] === "0";

/** Lets the runner count the test apart from skipped tests. See `scripts/test/notices.mjs`. */
function omit(title: string): Promise<void> {
  process.stderr.write('[troupe test] {"kind":"omitted"}\n');
  return test(title, { skip: true }, () => {});
}

/** Marks work that the quick suite omits, and that every other run includes. */
export const costly = {
  /**
   * Defines a test that needs more than 0.3 s of CPU time even with its smallest input. Keep a
   * cheap test of the same code.
   */
  test: IS_QUICK_SUITE ? omit as typeof test : test,

  /** Returns `costly.test` or `test`, so that the quick suite keeps some cases of a loop. */
  testIf: (isCostly: boolean): typeof test => isCostly ? costly.test : test,

  /** Returns the number of rounds of a search: a tenth in the quick suite, and otherwise all. */
  rounds: (count: number): number => IS_QUICK_SUITE ? Math.ceil(count / 10) : count,
};
