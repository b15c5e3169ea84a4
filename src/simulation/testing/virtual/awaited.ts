// Makes virtual time wait for the platform functions that have one asynchronous result.

import {
  ENVIRONMENT,
  onBehalfOf,
  patchEach,
  REAL_CALLER,
  type VirtualImplementation,
  wrapFunction,
} from "./patch.ts";

export const AWAIT_REAL_CALL: VirtualImplementation = ({ environment, real }) =>
  environment.real(real);

/**
 * Starts the call at once. A computation must read its input before the caller can change it, and
 * an open file must get its calls in order.
 */
export const AWAIT_STARTED_CALL: VirtualImplementation = ({ environment, real }) => {
  const result = onBehalfOf(environment, () => Promise.resolve(real()));
  result.catch(() => {});
  return environment.real(() => result);
};

/** Makes the simulation wait for functions that call their last argument once, with their result. */
export function awaitCallbacks(
  target: object,
  names: readonly string[],
  wait: VirtualImplementation,
): void {
  for (const name of names) {
    wrapFunction(target, name, (original) =>
      function (this: unknown, ...args) {
        const environment = ENVIRONMENT.getStore();
        const callback = args.at(-1);
        if (environment === undefined || typeof callback !== "function") {
          return Reflect.apply(original, this, args);
        }
        // The call is outside the promise, so that an invalid argument throws as it really does.
        const real = (): Promise<unknown[]> => {
          let finish: (results: unknown[]) => void;
          const finished = new Promise<unknown[]>((resolve) => finish = resolve);
          original.call(this, ...args.slice(0, -1), (...results: unknown[]) => finish(results));
          return finished;
        };
        const waiting = wait({ environment, real }) as Promise<unknown[]>;
        return void waiting.then((results) => callback(...results), callback);
      });
  }
}

/**
 * Like {@linkcode AWAIT_REAL_CALL} for functions that return a handle. `patchHandle` receives each
 * handle that a real call opens, also one of `ctx.real()`.
 */
export function awaitOpeners(
  target: object,
  names: readonly string[],
  patchHandle: (handle: object) => void,
): void {
  for (const name of names) {
    wrapFunction(target, name, (original) =>
      function (this: unknown, ...args) {
        const open = async (): Promise<object> => {
          const handle = await Reflect.apply(original, this, args) as object;
          patchHandle(handle);
          return handle;
        };
        const environment = ENVIRONMENT.getStore();
        if (environment !== undefined) return environment.real(open);
        return REAL_CALLER.getStore() ? open() : Reflect.apply(original, this, args);
      });
  }
}

/** Makes virtual time wait for the methods of a handle, and for its disposal. */
export function awaitMethods(handle: object, names: readonly string[]): void {
  patchEach(handle, [...names, Symbol.asyncDispose], AWAIT_STARTED_CALL);
}
