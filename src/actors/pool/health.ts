// Tracks which threads of a pool are ready and which have failed.

import type { ActorId } from "../mod.ts";

/** The health of a pool's threads. */
export interface PoolState {
  /**
   * The overall state.
   *
   * - `up`: no thread has failed.
   * - `degraded`: some threads are restarting after a failure, and the others run the tasks.
   * - `down`: all threads are restarting after a failure. Tasks wait until a thread is ready.
   * - `ended`: the pool has stopped permanently.
   */
  readonly kind: "up" | "degraded" | "down" | "ended";
  /** The number of threads that accept tasks, from 0 to the pool's `size`. */
  readonly ready: number;
  /**
   * The latest error that made a thread exit or fail to start. It is `undefined` if the pool is `up`
   * or `ended`.
   */
  readonly cause: Error | undefined;
}

/**
 * Computes the {@linkcode PoolState} of one pool from its threads' starts and failures. Each thread
 * is identified by its index in the pool.
 */
export class PoolHealth {
  state: PoolState = { kind: "down", ready: 0, cause: undefined };
  readonly #changed: (state: PoolState) => void;
  readonly #ready = new Map<number, ActorId>();
  readonly #failing = new Set<number>();

  /** @param changed is not called for a new `cause` with the same message as the previous one */
  constructor(changed: (state: PoolState) => void) {
    this.#changed = changed;
  }

  workerUp(index: number, actor: ActorId): void {
    this.#ready.set(index, actor);
    this.#failing.delete(index);
    this.#update(this.state.cause);
  }

  /** Counts as a failure, unless the pool stopped the idle thread or has already replaced it. */
  workerDown(index: number, actor: ActorId, cause: Error): void {
    if (this.#ready.get(index) === actor) this.failed(index, cause);
  }

  failed(index: number, cause: Error): void {
    this.#ready.delete(index);
    this.#failing.add(index);
    this.#update(cause);
  }

  /** Records that the thread at index `index` is being stopped because it was idle. */
  retired(index: number): void {
    this.#ready.delete(index);
    this.#failing.delete(index);
    this.#update(this.state.cause);
  }

  ended(): void {
    this.#become({ kind: "ended", ready: 0, cause: undefined });
  }

  #update(cause: Error | undefined): void {
    const ready = this.#ready.size;
    if (this.#failing.size === 0) this.#become({ kind: "up", ready, cause: undefined });
    else this.#become({ kind: ready === 0 ? "down" : "degraded", ready, cause });
  }

  /** Sets the state and reports the change, unless the state is unchanged or the pool has ended. */
  #become(next: PoolState): void {
    const { kind, ready, cause } = this.state;
    const same = next.kind === kind && next.ready === ready &&
      next.cause?.message === cause?.message;
    if (!same && kind !== "ended") {
      this.state = next;
      this.#changed(next);
    }
  }
}
