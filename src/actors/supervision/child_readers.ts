// Lets `system.inspect()` read a supervisor's children without waiting in the supervisor's mailbox.

import { CellSlot } from "../cell/cell_slot.ts";
import type { ActorId } from "../mod.ts";
import { mapValues } from "./persistent_collections.ts";
import type { SupervisorState } from "./state.ts";

/** The facts about a child that only its supervisor knows. */
export interface SupervisedChild {
  /** `undefined` for a child of a dynamic supervisor. */
  readonly childId: string | undefined;
  /** `undefined` while the child is stopped or waits for a restart. */
  readonly actor: ActorId | undefined;
  /** Whether the child is down, and the supervisor has no start in progress or scheduled for it. */
  readonly isStopped: boolean;
  readonly name: string | undefined;
  readonly kind: "worker" | "supervisor";
  readonly restarts: number;
}

/** Maps each supervisor on this thread to a function that returns its state. */
export const SUPERVISOR_READERS: CellSlot<() => SupervisorState> = new CellSlot();

/** For a dynamic supervisor, lists only the running children that have been restarted. */
export function listSupervised({ table, template, operation }: SupervisorState): SupervisedChild[] {
  const starting = new Set(operation?.starts);
  return mapValues(table.children)
    .filter(({ status, restarts }) =>
      template === undefined || (status.kind === "running" && restarts > 0)
    )
    .sort((a, b) => a.order - b.order)
    .map(({ key, status, spec, restarts }) => ({
      childId: template === undefined ? spec.id : undefined,
      actor: status.kind === "running" ? status.ref.id : undefined,
      isStopped: status.kind === "stopped" && !starting.has(key),
      name: spec.options.name,
      kind: spec.type,
      restarts,
    }));
}
