import process from "node:process";

/**
 * Returns the size or the inputs of a search: `full` in `npm run nightly`, and `quick` in other runs.
 *
 * @example
 * ```ts
 * fc.assert(property, { numRuns: budget(500, 20_000) });
 * ```
 */
export function budget<T>(quick: T, full: T): T {
  return process.env["TEST_BUDGET"] === "full" ? full : quick;
}
