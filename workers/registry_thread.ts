/**
 * The entry module of the registry's thread, which maps names to actors. It includes the registry
 * actor, so that the thread loads only one file. The actor is defined in
 * `src/actors/registry/registry.ts`.
 */
import { registry } from "../src/actors/registry/mod.ts";
import { runThread } from "../src/actors/runtime/threads/worker_main.ts";

runThread(registry);
