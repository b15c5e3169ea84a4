// The time limit of one stop.

import type { ActorCell } from "../cell/actor_cell.ts";
import { type ActorId, nodeOf } from "../ids.ts";
import type { NodeBase } from "./node_base.ts";
import type { OpenStop, StopDelays } from "./stop_delays.ts";

/** Expires when an actor has used up its time for stopping. Waits for its thread do not count. */
export class StopTimeout {
  /** Set for an idle actor on this thread. Its wait for the scheduler does not count. */
  idle: ActorCell | undefined;
  readonly #base: NodeBase;
  readonly #id: ActorId;
  readonly #timeout: number;
  readonly #delays: OpenStop;
  readonly #onExpired: () => void;
  #timer: Disposable | undefined;

  /** @param timeout in milliseconds */
  constructor(
    base: NodeBase,
    delays: StopDelays,
    id: ActorId,
    timeout: number,
    onExpired: () => void,
  ) {
    this.#base = base;
    this.#id = id;
    this.#timeout = timeout;
    this.#delays = delays.open(nodeOf(id));
    this.#onExpired = onExpired;
  }

  /** Checks the actor after `ms` milliseconds, instead of at the earlier time. */
  checkAfter(ms: number): void {
    this.#timer?.[Symbol.dispose]();
    if (ms < Infinity) this.#timer = this.#base.deadlines.setTimeout(() => this.#check(), ms);
  }

  cancel(): void {
    this.#timer?.[Symbol.dispose]();
    this.#delays.close();
  }

  #check(): void {
    const { deadlines, recentExits, reservedFrom } = this.#base;
    if (recentExits.has(this.#id)) return;
    const usedMs = this.idle === undefined
      ? this.#timeout - this.#delays.takeDelayMs()
      : measureCleanupMs(this.idle, deadlines.now());
    // At a shutdown, the actors that stop later need time for their cleanups too.
    const leftMs = Math.min(this.#timeout - usedMs, reservedFrom - deadlines.now());
    if (leftMs > 0) this.checkAfter(leftMs);
    else this.#onExpired();
  }
}

/** Returns for how long the cleanup of `cell` has run, or Infinity if none is running or due. */
function measureCleanupMs({ isAboutToStop, exit }: ActorCell, now: number): number {
  return isAboutToStop ? 0 : now - (exit.stoppingSince ?? -Infinity);
}
