// Lets a supervisor learn the names below a child supervisor, so that calls wait for their restart.

import { CellSlot } from "../cell/cell_slot.ts";
import type { ActorId } from "../ids.ts";

/** Called with all names that a restart of the child `of` would register again, if they change. */
type NestedNamesListener = (of: ActorId, names: readonly string[]) => void;

/** The listener of each supervisor on this thread. */
export const NESTED_NAMES_LISTENERS: CellSlot<NestedNamesListener> = new CellSlot();

/** The internal group of the supervisors whose restart of `name` is held up by a timed-out start. */
export function stalledGroup(name: string): string {
  return `troupe.stalled/${name}`;
}

/** The internal group of the supervisors that expect `name` and are above its direct supervisor. */
export function ancestorsGroup(name: string): string {
  return `troupe.ancestors/${name}`;
}
