/**
 * The module by which a cluster names its peer actor. For a real thread,
 * `src/actors/runtime/threads/start_worker.ts` runs `peer_thread.ts` in its place.
 */
export { peer as default } from "../src/p2p/peer/mod.ts";
