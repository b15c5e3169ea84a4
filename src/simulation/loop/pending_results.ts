// The promises that code outside the actors awaits. Virtual time advances while any is pending.

export interface PendingResult {
  /** The virtual time at which the wait began. */
  readonly since: number;
  /** Names the result in error messages. */
  readonly description: string;
  /** Whether the promise stays pending, instead of rejecting, when no events remain. */
  readonly survivesDeadlock: boolean;
  /** Whether the promise is awaited or has a handler. Set only with `survivesDeadlock`. */
  isObserved?: boolean;
  /** Whether this entry stands for a listener, which has no result that could end the wait. */
  readonly isListener?: boolean;
  readonly reject: (error: Error) => void;
  /** Suppresses the unhandled rejection of the wait's promise. */
  readonly markHandled: () => void;
}

/**
 * Sets `result.isObserved` when `promise` is awaited or gets a handler. Both `await` and `then` read
 * `constructor`. A subclass would add microtasks, which could change the run of a saved seed.
 */
export function trackObservers(promise: Promise<unknown>, result: PendingResult): void {
  Object.defineProperty(promise, "constructor", {
    get() {
      result.isObserved = true;
      return Promise;
    },
  });
}

/** The results that a test is awaiting, such as replies to its asks. */
export class PendingResults {
  readonly #pending = new Set<PendingResult>();

  get size(): number {
    return this.#pending.size;
  }

  get hasOnlyListeners(): boolean {
    for (const { isListener } of this.#pending) if (!isListener) return false;
    return this.size > 0;
  }

  /** The newest pending result. An ask takes precedence over a `down()`, which may not be awaited. */
  get likelyAwaited(): PendingResult | undefined {
    const all = [...this.#pending];
    return all.findLast(({ survivesDeadlock }) => !survivesDeadlock) ?? all.at(-1);
  }

  /** The `down()` and `registry.changes()` waits that are awaited or have a handler. */
  get openWaits(): PendingResult[] {
    return [...this.#pending].filter(({ isObserved }) => isObserved);
  }

  /** Adds a pending result, and returns the function that removes it. */
  add(result: PendingResult): () => void {
    this.#pending.add(result);
    return () => void this.#pending.delete(result);
  }

  /** Suppresses the unhandled rejections of all pending results. */
  markHandled(): void {
    for (const { markHandled } of this.#pending) markHandled();
  }

  /** Rejects the results without `survivesDeadlock`, and returns whether there were any. */
  failDeadlocked(errorOf: (description: string) => Error): boolean {
    const deadlocked = [...this.#pending].filter(({ survivesDeadlock }) => !survivesDeadlock);
    for (const result of deadlocked) {
      this.#pending.delete(result);
      result.reject(errorOf(result.description));
    }
    return deadlocked.length > 0;
  }

  fail(error: Error): void {
    // The test may await only one promise, and the others would cause unhandled rejections.
    this.markHandled();
    for (const { reject } of this.#pending) reject(error);
    this.clear();
  }

  /** Stops tracking all results, without settling them. */
  clear(): void {
    this.#pending.clear();
  }
}
