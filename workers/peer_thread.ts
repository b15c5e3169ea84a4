/**
 * The entry module of a peer's thread, which votes, indexes files and transfers chunks. It includes
 * the peer actor, because a thread starts faster if it loads only one file.
 *
 * The actor is defined in `src/p2p/peer/peer.ts`. "Main paths" in `docs/internals/architecture.md` follows
 * its start, a vote, a restart and a chunk.
 */
import { peer } from "../src/p2p/peer/mod.ts";
import { runThread } from "../src/actors/runtime/threads/worker_main.ts";

runThread(peer);
