/**
 * `work` as a promise that calls `awaited` when somebody waits for it, or for what `then` makes of it. `await`, `Promise.all`, the `return` of a
 * method and what compilers make of these all ask for its `then` in a later microtask; a callback that is given to `then` at once is no waiting.
 */
export function whenAwaited<T>(work: Promise<T>, awaited: () => void): Promise<T> {
  let later = false;
  queueMicrotask(() => (later = true));
  const derived = <R>(next: Promise<R>): Promise<R> => whenAwaited(next, awaited);
  // No instance of `Promise`, which `await` would take without a look at its `then`.
  return {
    then(fulfilled, rejected) {
      if (later) awaited();
      return derived(work.then(fulfilled, rejected));
    },
    catch: (rejected) => derived(work.catch(rejected)),
    finally: (settled) => derived(work.finally(settled)),
    [Symbol.toStringTag]: "Promise",
  };
}
