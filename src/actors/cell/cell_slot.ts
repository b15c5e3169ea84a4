// Lets other modules attach a value to a few actors, without adding a field to all of them.

import type { ActorCell } from "./actor_cell.ts";

/**
 * Like a `WeakMap` whose keys are actors, but each actor holds its own value. V8 keeps the values
 * of a long-lived `WeakMap` until a full garbage collection, and with them a whole finished system.
 */
export class CellSlot<T> {
  get(cell: ActorCell): T | undefined {
    return cell.slots?.get(this) as T | undefined;
  }

  has(cell: ActorCell): boolean {
    return cell.slots?.has(this) === true;
  }

  set(cell: ActorCell, value: T): void {
    cell.slots ??= new Map();
    cell.slots.set(this, value);
  }
}
