/**
 * The module by which a system names its registry actor. For a real thread,
 * `src/actors/runtime/threads/start_worker.ts` runs `registry_thread.ts` in its place.
 */
export { registry as default } from "../src/actors/registry/mod.ts";
