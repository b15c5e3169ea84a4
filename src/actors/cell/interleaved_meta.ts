// Lets the calls of an interleaving method inherit its request's `meta` after an `await`.

import type { AsyncMarks, MetaMark } from "./async_context.ts";
import type { Request } from "./request.ts";

/**
 * Marks the async contexts of one actor's interleaving methods. A mark is valid only in this actor,
 * and only until its method ends. A scope would outlive the method in its timers and sockets, and
 * would slow down the thread's promises permanently before Node 24.
 */
export class InterleavedMeta {
  readonly #marks: AsyncMarks<MetaMark | undefined>;
  readonly #running = new Set<MetaMark>();

  constructor(marks: AsyncMarks<MetaMark | undefined>) {
    this.#marks = marks;
  }

  /** The `meta` of the unfinished method to which the running code belongs. */
  get current(): Request["meta"] | undefined {
    const mark = this.#marks.current();
    return mark !== undefined && this.#running.has(mark) ? mark.meta : undefined;
  }

  /** Calls `method`, whose code has `mark` until {@linkcode end}. */
  run<T>(mark: MetaMark, method: () => T): T {
    this.#running.add(mark);
    return this.#marks.run(mark, method);
  }

  /** Wraps other work of the actor, which may have inherited a method's async context. */
  exclude<T>(work: () => T): () => T {
    return () => {
      if (this.current === undefined) return work();
      try {
        return this.#marks.run(undefined, work);
      } finally {
        this.#marks.release();
      }
    };
  }

  end(mark: MetaMark | undefined): void {
    if (mark !== undefined && this.#running.delete(mark)) this.#marks.release();
  }

  endAll(): void {
    for (const mark of this.#running) this.end(mark);
  }
}
