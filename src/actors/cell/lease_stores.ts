// Lets the generator of random faults recognize the actors that stand for a singleton's database.

import { CellSlot } from "./cell_slot.ts";

/** Marks each actor that keeps leases in memory. */
export const LEASE_STORES: CellSlot<true> = new CellSlot();
