// Stands in for a `keyed()` child that has stopped during a shutdown, until its shards have moved.

import type { CallMessage } from "./calls/messages.ts";
import type { Peer } from "./calls/peers.ts";
import type { ReplicaChild } from "./replica.ts";

/**
 * The child's keys must have stopped, and their saves must have settled. This tenant holds nothing,
 * so the membership moves every shard that the table still assigns to this member.
 */
export function createDepartedChild(name: string): ReplicaChild {
  return {
    name,
    intent: "release",
    held: new Map(),
    isBlocked: false,
    serve: (from: Peer, { n }: CallMessage) => from.send({ k: "refused", n }),
    observe() {},
    close: () => Promise.resolve(),
    watchOpenCalls() {},
    reset: () => Promise.resolve(),
    resume() {},
    handOver: () => Promise.resolve(),
    rejoin() {},
  };
}
