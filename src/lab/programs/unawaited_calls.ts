// Finds the calls of a scenario program that the program did not await.

/**
 * The promise of a `Controls` call. Calls `onAwait` when the program awaits the promise or attaches
 * a handler.
 */
class TrackedPromise<T> extends Promise<T> {
  onAwait: () => void = () => {};

  /** Makes `then()` return a plain promise instead of another `TrackedPromise`. */
  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  override then<A = T, B = never>(
    done?: ((value: T) => A | PromiseLike<A>) | null,
    failed?: ((reason: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.onAwait();
    return super.then(done, failed);
  }
}

/**
 * Tracks the `Controls` calls that a program did not await. The run waits for these calls at the
 * end, and fails if any of them rejects.
 */
export class UnawaitedCalls {
  readonly #unawaited = new Set<TrackedPromise<unknown>>();

  /** Starts `work`, and tracks the returned promise until the program awaits it. */
  track<T>(work: () => Promise<T>): Promise<T> {
    const call = new TrackedPromise<T>((resolve) => resolve(work()));
    this.#unawaited.add(call);
    call.onAwait = () => this.#unawaited.delete(call);
    // Prevent an unhandled rejection from crashing the process. `awaitAll()` reports the error at
    // the end of the program.
    Promise.prototype.then.call(call, undefined, () => {});
    return call;
  }

  /** Rejects with the error of the earliest unawaited call that failed. */
  async awaitAll(): Promise<void> {
    for (const act of this.#unawaited) await act;
  }
}
