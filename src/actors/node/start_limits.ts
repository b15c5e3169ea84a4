// Informs a supervisor that a stop is waiting for the children that it is starting.

import type { ActorCell } from "../cell/actor_cell.ts";
import { CellSlot } from "../cell/cell_slot.ts";
import { SHUTDOWN } from "../exit_reason.ts";

/** The limit of each supervisor on this thread that knows its children. */
export const START_LIMITS: CellSlot<{ enforce(): void }> = new CellSlot();

/**
 * @param isDue whether a starting worker must exit unless it has queued tells. A supervisor that is
 * still computing its list of children must exit too.
 */
export function limitStarts(cell: ActorCell | undefined, isDue: boolean): void {
  if (cell === undefined) return;
  const limit = START_LIMITS.get(cell);
  if (limit !== undefined) limit.enforce();
  else if (isDue && cell.state === "starting") {
    if (cell.kind !== "worker" || cell.inbox.countTells() === 0) cell.requestEnd(SHUTDOWN);
  }
}
