/**
 * The model checker. It runs the production step function through every election within given
 * bounds.
 *
 * @module
 */
export * from "./protocol.ts";
export { storyLines, type VerifyReport } from "./counterexample.ts";
export { Verification, verify } from "./verification.ts";
export { invariantsOf, MODEL_INVARIANTS, type VerifyOptions } from "./verify_options.ts";
