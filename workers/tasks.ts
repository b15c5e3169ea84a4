/** Exports the actor that runs tasks in each thread of a pool. */
export { taskThread as default } from "../src/actors/pool/task_thread.ts";
