// Keeps random crashes within the restart limits of a simulated system's supervisors.

import type { ActorCell } from "../../actors/cell/actor_cell.ts";
import { type ActorId, nodeOf } from "../../actors/ids.ts";
import type { SystemEvent } from "../../actors/mod.ts";
import type { FaultTarget } from "../../actors/runtime/core/faults/api.ts";
import { ROOT_NAME } from "../../actors/root_name.ts";
import { SUPERVISOR_READERS } from "../../actors/supervision/child_readers.ts";
import { mapValues } from "../../actors/supervision/persistent_collections.ts";
import type { SharedResources } from "../shared_resources.ts";

/** The crashes that any supervisor gets, if its `intensity` allows them. */
const MIN_CRASHES = 2;

/** The sentence of a summary that reports that the budget left out faults. */
export const HELD_BACK: string =
  "A restart limit held back the faults. To test more crashes, raise the " +
  "supervisor's intensity, and use no backoff.";

interface Limit {
  /** The supervisor, or `undefined` if it is unknown. */
  readonly supervisor: ActorCell | undefined;
  readonly crashes: number;
  readonly periodMs: number;
}

/**
 * Injected crashes use half of a restart limit. The rest is left for the crashes that faults cause,
 * such as by an unhandled timeout.
 */
export class CrashBudget {
  readonly #resources: SharedResources;
  /** The times of the injected crashes, by supervisor. */
  readonly #crashes = new Map<ActorCell | undefined, number[]>();
  /** The latest known supervisor of each actor, because an actor has no cell while it restarts. */
  readonly #parents = new Map<string, ActorId | undefined>();

  constructor(resources: SharedResources) {
    this.#resources = resources;
  }

  /** Returns the number of crashes that the supervisors of `actors` tolerate in `ms` milliseconds. */
  countTolerated(actors: readonly FaultTarget[], ms: number): number {
    const limits = actors.filter(({ supervised }) => supervised).map((one) => this.#limitOf(one));
    const total = [...new Map(limits.map((limit) => [limit.supervisor, limit])).values()]
      .reduce((sum, { crashes, periodMs }) => sum + crashes * Math.max(1, ms / periodMs), 0);
    return Math.floor(total);
  }

  /** Counts a crash of `target` now, unless that would exceed the budget. */
  take(target: FaultTarget): boolean {
    const { supervisor, crashes, periodMs } = this.#limitOf(target);
    const { now } = this.#resources.world;
    const recent = this.#crashes.get(supervisor)?.filter((at) => at >= now - periodMs) ?? [];
    if (recent.length >= crashes) return false;
    this.#crashes.set(supervisor, [...recent, now]);
    return true;
  }

  /** Returns whether the root supervisor restarts `target`. */
  isChildOfRoot(target: FaultTarget): boolean {
    return this.#limitOf(target).supervisor?.name === ROOT_NAME;
  }

  /** Returns whether `event` is a restart that takes a supervisor beyond the share of the budget. */
  isExceededBy({ kind, actor, node, data }: SystemEvent): boolean {
    if (kind !== "supervisor.restart") return false;
    const supervisor = this.#resources.loop(node)?.actors?.cell(actor!);
    const state = supervisor && SUPERVISOR_READERS.get(supervisor)?.();
    return state !== undefined && Number(data["attempt"]) > shareOf(state.flags.intensity);
  }

  #limitOf(target: FaultTarget): Limit {
    const parent = this.#findCell(target)?.parent ?? this.#parents.get(target.name);
    this.#parents.set(target.name, parent);
    const supervisor = parent && this.#resources.loop(nodeOf(parent))?.actors?.cell(parent);
    const state = supervisor && SUPERVISOR_READERS.get(supervisor)?.();
    if (!state) return { supervisor: undefined, crashes: MIN_CRASHES, periodMs: Infinity };
    const { intensity, periodMs, backoff } = state.flags;
    // Each crash lengthens a backoff, which could keep the actor down until after the checks.
    return backoff || mapValues(state.table.children).some(({ spec }) => spec.backoff)
      ? { supervisor, crashes: Math.min(shareOf(intensity), MIN_CRASHES), periodMs: Infinity }
      : { supervisor, crashes: shareOf(intensity), periodMs };
  }

  #findCell({ name, thread }: FaultTarget): ActorCell | undefined {
    for (const { alive, actors, threadName } of this.#resources.loops) {
      for (const cell of alive && actors ? actors.cells : []) {
        if (cell.name === name || (cell.ownsThread && threadName === thread)) return cell;
      }
    }
    return undefined;
  }
}

function shareOf(intensity: number): number {
  return Math.max(1, Math.min(intensity, MIN_CRASHES), Math.floor(intensity / 2));
}
