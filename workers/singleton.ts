/**
 * Exports the actor that votes in a singleton's election. `thread.ts` loads this module, and
 * `src/distributed/singleton/candidacies.ts` spawns the actor.
 */
export { singletonVoter as default } from "../src/distributed/singleton/voter_actor.ts";
