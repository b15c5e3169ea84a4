/** How a pool is doing: which of its threads are up, and why the others are not. */
import type { ActorId } from "../../actor/mod.ts";

/** How a pool is doing. */
export interface PoolState {
  /** `up`: all threads take tasks. `degraded`: some do. `down`: none does, and tasks wait for one. `ended`: for good. */
  readonly kind: "up" | "degraded" | "down" | "ended";
  /** Threads that take tasks, from 0 to the pool's `size`. */
  readonly ready: number;
  /** Why a thread ended or did not start, the latest that is known; undefined where the pool is `up` or `ended`. */
  readonly cause: Error | undefined;
}

/** Keeps the {@linkcode PoolState} of one pool. */
export class Health {
  state: PoolState = { kind: "down", ready: 0, cause: undefined };
  readonly #size: number;
  readonly #changed: (state: PoolState) => void;
  readonly #up = new Set<ActorId>();

  /** @param changed is told each state that differs from the last, where causes with one message are the same */
  constructor(size: number, changed: (state: PoolState) => void) {
    this.#size = size;
    this.#changed = changed;
  }

  came(thread: ActorId): void {
    this.#up.add(thread);
    this.#update(this.state.cause);
  }

  went(thread: ActorId, cause: Error): void {
    this.#up.delete(thread);
    this.#update(cause);
  }

  /** A thread did not start. */
  failed(cause: Error): void {
    this.#update(cause);
  }

  ended(): void {
    this.#become({ kind: "ended", ready: 0, cause: undefined });
  }

  #update(cause: Error | undefined): void {
    const ready = Math.min(this.#up.size, this.#size);
    if (ready === this.#size) this.#become({ kind: "up", ready, cause: undefined });
    else this.#become({ kind: ready === 0 ? "down" : "degraded", ready, cause });
  }

  #become(next: PoolState): void {
    const { kind, ready, cause } = this.state;
    const same = next.kind === kind && next.ready === ready &&
      next.cause?.message === cause?.message;
    if (!same && kind !== "ended") this.#changed(this.state = next);
  }
}
