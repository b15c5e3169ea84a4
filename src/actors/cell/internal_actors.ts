// Marks the actors that receive only troupe's own messages.

import { CellSlot } from "./cell_slot.ts";

/** Set during `init`. The protocols of these actors tolerate lost tells, so none is printed. */
export const INTERNAL_ACTORS: CellSlot<true> = new CellSlot();
