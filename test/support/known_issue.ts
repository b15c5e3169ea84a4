import { test, type TestContext } from "node:test";

/** Options of {@linkcode knownIssue}. */
export interface KnownIssueOptions {
  /** Matches the message of the error that the defect causes, and no other error of the test. */
  readonly failsWith: RegExp;
  /** A reason to skip the test, such as a runtime that does not have the defect. Default: false. */
  readonly skip?: boolean | string;
}

/**
 * Defines a test in `test/known_issues/` that asserts the right behavior and is expected to fail.
 * The run fails if `body` succeeds or throws another error. `heading` is the heading of the defect
 * in `docs/reference/known_issues.md`, as a string literal.
 *
 * @example
 * ```ts
 * knownIssue("A job runs twice", { failsWith: /runs of the job/ }, async () => {
 *   assert.equal(await countRuns(), 1, "runs of the job");
 * });
 * ```
 */
export function knownIssue(
  heading: string,
  { failsWith, skip = false }: KnownIssueOptions,
  body: (t: TestContext) => unknown,
): void {
  test(`known issue: ${heading}`, { skip }, async (t) => {
    try {
      await body(t);
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      if (failsWith.test(message)) return;
      throw new Error(`The test failed for another reason than ${failsWith}: ${message}`, {
        cause: error,
      });
    }
    throw new Error(
      "The test passed. If the defect is fixed, turn the test into a regular test and remove " +
        "its entry from docs/reference/known_issues.md.",
    );
  });
}
