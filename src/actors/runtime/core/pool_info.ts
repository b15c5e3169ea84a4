// Lets pools, singletons and replicas add their state to `system.inspect()` and to the observer.

import { CellSlot } from "../../cell/cell_slot.ts";
import type { SingletonLeader } from "../../lease.ts";
import type { ActorInfo } from "./wire.ts";

type PoolReader = () => NonNullable<ActorInfo["pool"]>;

/** Maps each pool-managing actor on this thread to a function that returns its pool's state. */
export const POOL_READERS: CellSlot<PoolReader> = new CellSlot();

/** Maps the router of each singleton on this thread to a function that returns the known leader. */
export const LEADER_READERS: CellSlot<() => SingletonLeader | undefined> = new CellSlot();

/** Maps each `keyed()` child whose keys are spread over replicas to a function that returns its status. */
export const REPLICA_READERS: CellSlot<() => ActorInfo["replica"]> = new CellSlot();
