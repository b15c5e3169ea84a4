// Counts the tells that a shutdown drops, in all threads.

import type { BacklogEnvelope } from "../../codec/envelope.ts";
import { type ActorId, TellsDroppedError } from "../../mod.ts";
import type { NodeBase } from "../../node/node_base.ts";

/**
 * Handles the rejection of a shutdown that troupe has begun for its own reasons. The dropped tells
 * have already been reported as events.
 */
export function ignoreDroppedTells(error: unknown): void {
  if (!(error instanceof TellsDroppedError)) throw error;
}

export class DroppedTells {
  /** The actors that are handling their queued tells. */
  readonly #open = new Set<ActorId>();
  /** The number of dropped tells, by receiver. */
  readonly #dropped = new Map<ActorId, number>();
  /** The tells to keys and to other machines, which have their own events. */
  #others = 0;

  get hasOpenBacklogs(): boolean {
    return this.#open.size > 0;
  }

  record({ of, phase, dropped }: BacklogEnvelope): void {
    if (phase === "open") return void this.#open.add(of);
    this.#open.delete(of);
    if (phase === "forwarded") this.#others += dropped;
    else this.add(of, dropped);
  }

  add(receiver: ActorId, count: number): void {
    if (count > 0) this.#dropped.set(receiver, (this.#dropped.get(receiver) ?? 0) + count);
  }

  /** Reports the actors' tells in one event, and returns the number of all dropped tells. */
  report(base: NodeBase): number {
    // The unknown number of tells that were lost with a thread counts as one for each actor.
    for (const actor of this.#open) this.add(actor, 1);
    const actors = [...this.#dropped.keys()];
    const count = [...this.#dropped.values()].reduce((sum, tells) => sum + tells, 0);
    if (count > 0) base.event("tell.undelivered", undefined, { actors, count });
    return count + this.#others;
  }
}
