// Lets pools, singletons and replicas add their state to `system.inspect()` and to the observer.

import type { ActorCell } from "../../cell/actor_cell.ts";
import type { SingletonLeader } from "../../lease.ts";
import type { ActorInfo } from "./wire.ts";

type PoolReader = () => NonNullable<ActorInfo["pool"]>;

/** Maps each pool-managing actor on this thread to a function that returns its pool's state. */
export const POOL_READERS: WeakMap<ActorCell, PoolReader> = new WeakMap();

/** Maps the router of each singleton on this thread to a function that returns the known leader. */
export const LEADER_READERS: WeakMap<ActorCell, () => SingletonLeader | undefined> = new WeakMap();

/** Maps each `keyed()` child whose keys are spread over replicas to a function that returns its status. */
export const REPLICA_READERS: WeakMap<ActorCell, () => ActorInfo["replica"]> = new WeakMap();
