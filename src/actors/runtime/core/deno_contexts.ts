// Async contexts through the functions that Deno's own `node:async_hooks` uses. Its public classes
// add each value to a `WeakMap` and each resource to a `FinalizationRegistry`, which takes several
// times as long as the rest of a message.

import type { AsyncContext } from "../../cell/async_context.ts";

/** A context is a record that is never changed. */
type Context = Readonly<Record<symbol, unknown>> | undefined;

export interface DenoCore {
  getAsyncContext(): Context;
  setAsyncContext(context: Context): void;
}

/** Returns undefined on other runtimes, and on a Deno that lacks the functions. */
export function findDenoCore(): DenoCore | undefined {
  const deno = Object(globalThis).Deno;
  const core = deno?.[deno.internal]?.core;
  return core?.getAsyncContext && core.setAsyncContext ? core : undefined;
}

/** Like an `AsyncResource`, but invisible to `createHook()`. */
export class DenoSnapshot implements AsyncContext {
  readonly #core: DenoCore;
  readonly #context: Context;

  constructor(core: DenoCore, context: Context) {
    this.#core = core;
    this.#context = context;
  }

  runInAsyncScope<T, A extends unknown[]>(fn: (...args: A) => T, _self?: undefined, ...args: A): T {
    const previous = this.#core.getAsyncContext();
    this.#core.setAsyncContext(this.#context);
    try {
      return fn(...args);
    } finally {
      this.#core.setAsyncContext(previous);
    }
  }
}

/** Like an `AsyncLocalStorage`. */
export class DenoStorage<S> {
  readonly #core: DenoCore;
  readonly #key = Symbol("troupe");

  constructor(core: DenoCore) {
    this.#core = core;
  }

  run<T>(store: S, fn: () => T): T {
    return new DenoSnapshot(this.#core, this.#contextWith(store)).runInAsyncScope(fn);
  }

  enterWith(store: S): void {
    this.#core.setAsyncContext(this.#contextWith(store));
  }

  getStore(): S | undefined {
    return this.#core.getAsyncContext()?.[this.#key] as S | undefined;
  }

  #contextWith(store: S): Context {
    return { ...this.#core.getAsyncContext(), [this.#key]: store };
  }
}

/** Returns a function that tells whether a hook of `createHook()` may be enabled. */
export function watchHooks(process: object): () => boolean {
  const { binding } = Object(process);
  // With `--pending-deprecation`, the function would print a warning.
  if (binding === undefined || binding.name === "deprecated") return () => true;
  const { async_hook_fields: counts, constants } = binding("async_wrap");
  const total: number | undefined = constants?.kTotals;
  return () => counts?.[total!] !== 0;
}
