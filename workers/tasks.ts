/**
 * Exports the actor that runs tasks in each thread of a pool. `thread.ts` loads this module. The
 * pool is created in `src/actors/pool/pool.ts`.
 */
export { taskThread as default } from "../src/actors/pool/task_thread.ts";
