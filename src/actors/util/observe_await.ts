// Detects whether a native promise is awaited, without wrapping it or delaying its handlers.

/** The callback of each observed promise, and whether a microtask has run since its creation. */
const OBSERVATIONS = new WeakMap<object, { readonly onAwaited: () => void; isLate: boolean }>();

/** True while `then` or `finally` runs, because they read `constructor` too. */
let isAddingHandler = false;

/** The prototype of observed promises. Changing a promise itself would slow down all promises. */
const OBSERVED_PROMISE = Object.setPrototypeOf({
  /** `await`, `Promise.resolve()` and combinators such as `Promise.all()` read this property. */
  get constructor(): PromiseConstructor {
    if (!isAddingHandler) OBSERVATIONS.get(this)?.onAwaited();
    return Promise;
  },
  then(this: Promise<unknown>, ...handlers: []): Promise<unknown> {
    return addHandler(this, () => Promise.prototype.then.apply(this, handlers));
  },
  finally(this: Promise<unknown>, handler: () => void): Promise<unknown> {
    return addHandler(this, () => Promise.prototype.finally.call(this, handler));
  },
}, Promise.prototype);

/**
 * Calls `onAwaited` when code awaits `promise` or a promise derived from it. Code that only attaches
 * a handler at once does not count. `return` in an async function attaches one in a later microtask.
 */
export function observeAwait(promise: Promise<unknown>, onAwaited: () => void): void {
  const observation = { onAwaited, isLate: false };
  void Promise.resolve().then(() => (observation.isLate = true));
  OBSERVATIONS.set(promise, observation);
  Object.setPrototypeOf(promise, OBSERVED_PROMISE);
}

function addHandler(promise: Promise<unknown>, add: () => Promise<unknown>): Promise<unknown> {
  const { isLate, onAwaited } = OBSERVATIONS.get(promise)!;
  if (isLate) onAwaited();
  isAddingHandler = true;
  try {
    const derived = add();
    if (!isLate) observeAwait(derived, onAwaited);
    return derived;
  } finally {
    isAddingHandler = false;
  }
}
