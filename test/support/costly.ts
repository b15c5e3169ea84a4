import process from "node:process";
import { test } from "node:test";

/**
 * `costly.test()` defines a test that the quick run skips, and that every other run includes. Use it
 * for a test that needs more than 0.25 s of CPU time, if a cheaper test runs the same code.
 */
export const costly = { test: process.env["TEST_BUDGET"] === "quick" ? test.skip : test };
