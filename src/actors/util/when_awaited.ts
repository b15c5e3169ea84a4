// Detects whether a promise is awaited.

/**
 * Wraps `work` in a thenable that runs a callback when code awaits the thenable or a promise
 * derived from it.
 *
 * Awaiting is recognized by its timing: `await`, `Promise.all` and `return` call `then` in a later
 * microtask. Code that only attaches a handler calls `then` synchronously, which does not count.
 */
export function whenAwaited<T>(work: Promise<T>, onAwaited: () => void): Promise<T> {
  let later = false;
  void Promise.resolve().then(() => (later = true));
  const derived = <R>(next: Promise<R>): Promise<R> => whenAwaited(next, onAwaited);
  // Return a plain thenable. With a native promise, `await` would not call `then`, so the wait
  // could not be detected.
  return {
    then(fulfilled, rejected) {
      if (later) onAwaited();
      return derived(work.then(fulfilled, rejected));
    },
    catch: (rejected) => derived(work.catch(rejected)),
    finally: (settled) => derived(work.finally(settled)),
    [Symbol.toStringTag]: "Promise",
  };
}
