// Lets an actor report pending work to a simulation's `world.calm()`.

import { CellSlot } from "./cell_slot.ts";

/** For each actor whose recovery depends on a timer, returns whether the actor has recovered. */
export const RECOVERY_CHECKS: CellSlot<() => boolean> = new CellSlot();
