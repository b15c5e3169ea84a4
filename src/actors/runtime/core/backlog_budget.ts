// Limits the total time that a shutdown spends on queued tells.

import type { BacklogEnvelope } from "../../codec/envelope.ts";
import type { ActorId } from "../../mod.ts";
import type { ActorNode } from "../../node/node.ts";

/** The time counts only while an actor has a backlog, so slow cleanup does not use it up. */
export class BacklogBudget implements Disposable {
  readonly #node: ActorNode;
  readonly #onBegin: () => void;
  readonly #draining = new Set<ActorId>();
  /** The number of dropped tells, by receiver. */
  readonly #dropped = new Map<ActorId, number>();
  /** The actors whose cleanup waits for a last tell, and the time at which that wait began. */
  readonly #overrunSince = new Map<ActorId, number>();
  #finishedOverrunMs = 0;
  #leftMs: number;
  #resumedAt = 0;
  #timer: Disposable | undefined;

  /** @param onBegin called when the first actor begins to handle its queued tells */
  constructor(node: ActorNode, ms: number, onBegin: () => void) {
    this.#node = node;
    this.#onBegin = onBegin;
    this.#leftMs = ms;
  }

  /** The total time for which cleanups have waited for last tells, beyond the budget. */
  get overrunMs(): number {
    const now = this.#node.base.deadlines.now();
    const running = [...this.#overrunSince.values()].map((since) => now - since);
    return running.reduce((sum, ms) => sum + ms, this.#finishedOverrunMs);
  }

  record({ of, phase, dropped }: BacklogEnvelope): void {
    this.#recordOverrun(of, phase);
    if (dropped > 0) this.#dropped.set(of, (this.#dropped.get(of) ?? 0) + dropped);
    if (phase === "tells") {
      if (this.#timer === undefined) this.#onBegin();
      if (this.#draining.size === 0) this.#resume();
      this.#draining.add(of);
    } else if (this.#draining.delete(of) && this.#draining.size === 0) this.#pause();
  }

  /** Reports all dropped tells in one event. */
  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]();
    if (this.#dropped.size === 0) return;
    const actors = [...this.#dropped.keys()];
    const count = [...this.#dropped.values()].reduce((sum, tells) => sum + tells);
    this.#node.base.event("tell.undelivered", undefined, { actors, count });
  }

  #recordOverrun(actor: ActorId, phase: BacklogEnvelope["phase"]): void {
    const now = this.#node.base.deadlines.now();
    this.#finishedOverrunMs += now - (this.#overrunSince.get(actor) ?? now);
    if (phase === "last_tell") this.#overrunSince.set(actor, now);
    else this.#overrunSince.delete(actor);
  }

  #resume(): void {
    const { deadlines } = this.#node.base;
    this.#resumedAt = deadlines.now();
    this.#timer = deadlines.setTimeout(() => this.#expire(), Math.max(0, this.#leftMs));
  }

  #pause(): void {
    this.#timer?.[Symbol.dispose]();
    this.#leftMs -= this.#node.base.deadlines.now() - this.#resumedAt;
  }

  #expire(): void {
    const late = [...this.#draining];
    this.#draining.clear();
    this.#leftMs = 0;
    for (const id of late) void this.#node.termination.stop(id, { timeout: Infinity });
  }
}
