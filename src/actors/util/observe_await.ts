// Detects whether a promise, or a promise derived from it, is awaited. `await`, `Promise.all()` and
// `return` adopt a thenable in a later microtask. A handler that is attached at once does not count.

interface Observation {
  readonly onAwaited: () => void;
  /** Whether a microtask has run since the observation began. */
  isLate: boolean;
}

const OBSERVATIONS = new WeakMap<object, Observation>();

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
 * Wraps `work` in a thenable that calls `onAwaited` when code awaits it. Because the result is not
 * a native promise, this also detects an `await` that a compiler has turned into callbacks.
 */
export function whenAwaited<T>(work: Promise<T>, onAwaited: () => void): Promise<T> {
  const observation = beginObservation(onAwaited);
  return {
    then(fulfilled, rejected) {
      if (observation.isLate) onAwaited();
      return whenAwaited(work.then(fulfilled, rejected), onAwaited);
    },
    catch: (rejected) => whenAwaited(work.catch(rejected), onAwaited),
    finally: (settled) => whenAwaited(work.finally(settled), onAwaited),
    [Symbol.toStringTag]: "Promise",
  };
}

/** Like {@linkcode whenAwaited} for a promise that must stay native and must not settle later. */
export function observeAwait(promise: Promise<unknown>, onAwaited: () => void): void {
  OBSERVATIONS.set(promise, beginObservation(onAwaited));
  Object.setPrototypeOf(promise, OBSERVED_PROMISE);
}

function beginObservation(onAwaited: () => void): Observation {
  const observation = { onAwaited, isLate: false };
  void Promise.resolve().then(() => (observation.isLate = true));
  return observation;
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
