// Lets an actor report pending work to a simulation's `world.calm()`.

import type { ActorCell } from "./actor_cell.ts";

/** For each actor whose recovery depends on a timer, returns whether the actor has recovered. */
export const RECOVERY_CHECKS: WeakMap<ActorCell, () => boolean> = new WeakMap();
