/**
 * The default entry module of a worker thread, which runs users' actors, pool tasks, gateways and
 * singletons' voters. It starts a node, which loads their modules on demand. See
 * `src/actors/runtime/threads/worker_main.ts`.
 */
import "../src/keys/setup/install_lazily.ts";
import { runThread } from "../src/actors/runtime/threads/worker_main.ts";

runThread();
