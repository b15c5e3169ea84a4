/**
 * On Node, the threads of peers and of the registry start here, and run a precompiled script of
 * `peer_thread.ts` or `registry_thread.ts`. See `src/actors/runtime/threads/thread_script.ts`.
 */
import { runScript } from "../src/actors/runtime/threads/run_script.ts";

runScript();
