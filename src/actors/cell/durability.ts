// The interface through which one running actor uses its durable key.

import type { ActorContext } from "../context.ts";
import { InvalidOptionError } from "../errors.ts";
import type { ActorCell } from "./actor_cell.ts";

/** The stored data of the actor of a key whose `keyed()` child has a storage. */
export interface Durability extends Pick<ActorContext, "state" | "onAlarm"> {
  /** Returns the runtime's own method `name`, if there is one. */
  findMethod(name: string): (() => unknown) | undefined;
}

/** @throws InvalidOptionError unless `cell` is the actor of a key that has a storage */
export function requireDurability(cell: ActorCell, call: string): Durability {
  if (cell.durability !== undefined) return cell.durability;
  const option = 'storage: sqliteStorage("state.db")';
  throw new InvalidOptionError("storage", undefined, "a storage", {
    message: `${cell.label} cannot use ${call} without a storage`,
    hint: cell.keyed === undefined
      ? `Start the actor with keyed({ name, start, ${option} }), or use ctx.store().`
      : `Add this option to keyed(): ${option}`,
  });
}
