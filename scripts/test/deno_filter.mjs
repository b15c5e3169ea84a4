// Filters tests by title on Deno, whose `--filter` ignores the tests inside a suite. The test files
// import this module in place of `node:test` if the run has a pattern.
import { registerHooks } from "node:module";
import * as original from "node:test";

export * from "node:test";

/** @type {RegExp} */
let pattern;
let isInMatchingSuite = false;

/** Applies to the files that load after this call. @param {RegExp} titlePattern */
export function filterTests(titlePattern) {
  pattern = titlePattern;
  registerHooks({
    resolve: (specifier, context, resolve) =>
      resolve(specifier === "node:test" ? import.meta.url : specifier, context),
  });
}

export const test = Object.assign((title, ...rest) => {
  const matches = isInMatchingSuite || pattern.test(title);
  return matches ? original.test(title, ...rest) : original.test.skip(title, () => {});
}, original.test);

export const it = test;

export const describe = Object.assign((title, ...rest) => {
  const defineTests = rest.pop();
  const matches = isInMatchingSuite || pattern.test(title);
  return original.describe(title, ...rest, (context) => {
    const outer = isInMatchingSuite;
    isInMatchingSuite = matches;
    try {
      return defineTests(context);
    } finally {
      isInMatchingSuite = outer;
    }
  });
}, original.describe);
