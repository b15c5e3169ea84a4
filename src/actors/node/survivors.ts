// Lets a supervisor learn which actors keep running after the child that spawned them has stopped.

import { CellSlot } from "../cell/cell_slot.ts";
import type { ActorId } from "../ids.ts";

/** Called before the exit of the linked child `of` is reported, if it leaves actors running. */
type SurvivorListener = (of: ActorId, survivors: readonly ActorId[]) => void;

/** The listener of each supervisor on this thread. */
export const SURVIVOR_LISTENERS: CellSlot<SurvivorListener> = new CellSlot();
