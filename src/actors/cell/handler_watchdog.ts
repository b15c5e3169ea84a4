// Reports a method or callback that blocks its mailbox for long, and enforces `handlerTimeout`.

import { KILLED } from "../exit_reason.ts";
import type { ActorCell } from "./actor_cell.ts";
import type { CellNode } from "./cell_node.ts";

/** A method or callback that blocks the mailbox for this long is reported. */
const STUCK_AFTER_MS = 60_000;

/** Times the methods and callbacks of one actor while they await. */
export class HandlerWatchdog {
  readonly #node: CellNode;
  readonly #cell: ActorCell;
  readonly #limit: number;
  #timer: Disposable | undefined;

  /** @param limit milliseconds after which the actor is killed, or Infinity */
  constructor(node: CellNode, cell: ActorCell, limit: number) {
    this.#node = node;
    this.#cell = cell;
    this.#limit = limit;
  }

  /** Starts timing `method`, which blocks the mailbox while it awaits. */
  blocked(method: string, elapsed: number = 0): void {
    const cell = this.#cell;
    const ms = elapsed === 0 ? Math.min(this.#limit, STUCK_AFTER_MS) : this.#limit;
    if (ms === Infinity || cell.isStopped) return;
    this.#timer = this.#setTimeout(() => {
      const killed = ms === this.#limit;
      const kind = cell.key === undefined ? "actor.stuck" : "key.stuck";
      this.#node.base.event(kind, cell, { method, ms, killed });
      if (!killed) return this.blocked(method, ms);
      cell.blame(cell.current);
      cell.kill(KILLED);
    }, ms - elapsed);
  }

  unblocked(): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
  }

  /** Sets a timer that keeps the process alive only if a caller may depend on the limit. */
  #setTimeout(fn: () => void, ms: number): Disposable {
    const { host, base } = this.#node;
    const timer = this.#limit === Infinity ? host.setUnrefTimeout?.(fn, ms) : undefined;
    return timer ?? base.deadlines.setTimeout(fn, ms);
  }
}
