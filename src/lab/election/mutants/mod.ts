/**
 * Election variants with deliberate bugs. They demonstrate fuzzing and shrinking, and prove that
 * the checks can fail.
 *
 * @module
 */
export { mutantPeer } from "./mutant_peer.ts";
export { mutantOf, MUTANTS, stepWith } from "./mutants.ts";
