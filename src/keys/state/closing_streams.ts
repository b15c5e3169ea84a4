// Lets the generators of a stopping key run their `finally` blocks while the key can still save.

import type { CellNode } from "../../actors/cell/cell_node.ts";
import { settledWithin } from "../../actors/clock.ts";
import type { SavedData } from "./saved_data.ts";

/** How often a waiting stop runs the transactions that the generators have requested. */
const POLL_MS = 10;

/**
 * After a wait has failed, the child's other keys on the thread do not wait for this long. Only some
 * keys stop at a time, so generators that never resume would delay a shutdown again and again.
 */
const NO_WAIT_MS = 60_000;

/** For each thread, when a wait last failed, by the name of the `keyed()` child. */
const failedWaits = new WeakMap<CellNode, Map<string | undefined, number>>();

/** The cancelled streams of one key. A generator closes only after its pending step. */
export class ClosingStreams {
  readonly #saved: SavedData;
  /** The time until which a stop waits for each stream, in ascending order. */
  readonly #deadlines = new Map<Promise<void>, number>();

  constructor(saved: SavedData) {
    this.#saved = saved;
  }

  get isEmpty(): boolean {
    this.#forgetOverdue();
    return this.#deadlines.size === 0;
  }

  add(closed: Promise<void>): void {
    const { node, home } = this.#saved;
    this.#forgetOverdue();
    // The other half of the time remains for `onTerminate` and the saves.
    this.#deadlines.set(closed, node.host.clock.now() + home.graceMs / 2);
    void closed.then(() => this.#deadlines.delete(closed));
  }

  #forgetOverdue(): void {
    const now = this.#saved.node.host.clock.now();
    for (const [closed, deadline] of this.#deadlines) {
      if (deadline > now) return;
      this.#deadlines.delete(closed);
    }
  }

  /** Calls `advance` repeatedly until the streams have closed. Warns if they take too long. */
  async wait(advance: () => Promise<void>): Promise<void> {
    const { node, cell } = this.#saved;
    const { clock } = node.host;
    const failedAt = failedWaits.get(node)?.get(cell.key?.keyed) ?? -Infinity;
    if (clock.now() - failedAt < NO_WAIT_MS) return;
    const deadline = Math.min([...this.#deadlines.values()].at(-1) ?? 0, node.base.drainDeadline);
    while (this.#deadlines.size > 0 && cell.state !== "dead") {
      if (await settledWithin(clock, Promise.all(this.#deadlines.keys()), POLL_MS)) return;
      if (clock.now() >= deadline) return this.#giveUp();
      await advance();
    }
  }

  #giveUp(): void {
    const { node, cell } = this.#saved;
    const failures = failedWaits.get(node) ?? new Map<string | undefined, number>();
    failedWaits.set(node, failures.set(cell.key?.keyed, node.host.clock.now()));
    this.#saved.warn(
      "unclosed stream",
      "stops while a generator is still waiting, so its finally block cannot save. " +
        "End the wait when ctx.request.signal is aborted, or raise the option shutdown",
    );
  }
}
