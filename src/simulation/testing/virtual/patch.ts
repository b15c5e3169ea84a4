// Wraps platform functions so that simulated actors get a virtual implementation, and all other
// callers get the real function.

import { AsyncLocalStorage } from "node:async_hooks";
import { promisify } from "node:util";
import type { SimulatedEnvironment } from "../../ambient.ts";

/**
 * The simulated thread that the current code runs in, or undefined outside a simulation. Propagates
 * across `await`, including into libraries.
 */
export const ENVIRONMENT: AsyncLocalStorage<SimulatedEnvironment | undefined> =
  new AsyncLocalStorage();

/** The simulated thread that started the running real work, such as a `ctx.real()` callback. */
export const REAL_CALLER: AsyncLocalStorage<SimulatedEnvironment | undefined> =
  new AsyncLocalStorage();

/** Calls `fn` with the real platform, on behalf of the simulated thread `caller`. */
export function onBehalfOf<T>(caller: SimulatedEnvironment, fn: () => T): T {
  return REAL_CALLER.run(caller, () => ENVIRONMENT.run(undefined, fn));
}

/** A platform function with any signature. */
// deno-lint-ignore no-explicit-any -- one table has functions of all kinds
export type Fn = (...args: any[]) => unknown;

/**
 * The virtual implementation of a platform function. `environment` is the calling simulated thread,
 * and `real` calls the original function with the same arguments.
 */
export type VirtualImplementation = (
  call: { environment: SimulatedEnvironment; real(): unknown },
  // deno-lint-ignore no-explicit-any -- each platform function has its own parameters
  ...args: any[]
) => unknown;

/** A marker property would be unreliable, because mocks copy the properties of the original. */
const wrappers = new WeakSet<object>();

/**
 * Replaces the function `target[name]` with a wrapper, and copies the original function's
 * properties to the wrapper. Does nothing if the function is missing or already wrapped.
 *
 * @param createWrapper receives the original function and returns the wrapper
 */
export function wrapFunction(
  target: object | undefined,
  name: string | symbol,
  createWrapper: (real: Fn) => Fn,
): void {
  const real: unknown = target && Reflect.get(target, name);
  if (typeof real !== "function" || wrappers.has(real)) return;
  const wrapper = createWrapper(real as Fn);
  for (const key of Reflect.ownKeys(real)) {
    if (key === "arguments" || key === "caller") continue;
    const property = Object.getOwnPropertyDescriptor(real, key)!;
    // `promisify` returns the `promisify.custom` function, which would bypass the wrapper.
    if (key === promisify.custom && typeof property.value === "function") {
      property.value = createWrapper(property.value);
    }
    Reflect.defineProperty(
      wrapper,
      key,
      key === "prototype" ? property : { ...property, configurable: true },
    );
  }
  // A test may have replaced the function with a mock whose properties are inherited, and so were
  // not copied above. Make the wrapper inherit them too.
  Object.setPrototypeOf(wrapper, real);
  wrappers.add(wrapper);
  const { enumerable = false } = Object.getOwnPropertyDescriptor(target, name) ?? {};
  // This fails silently for non-configurable properties, such as `getRandomValues` of
  // `node:crypto`. That is harmless, because such functions call other functions that are wrapped.
  Reflect.defineProperty(target!, name, {
    value: wrapper,
    writable: true,
    configurable: true,
    enumerable,
  });
}

/** Gives simulated actors the virtual implementation of each function in `virtuals`. */
export function patchFunctions(
  target: object | undefined,
  virtuals: Readonly<Record<string, VirtualImplementation>>,
): void {
  for (const [name, virtual] of Object.entries(virtuals)) patchEach(target, [name], virtual);
}

/** Gives simulated actors the same virtual implementation for each function in `names`. */
export function patchEach(
  target: object | undefined,
  names: readonly (string | symbol)[],
  virtual: VirtualImplementation,
): void {
  for (const name of names) {
    wrapFunction(target, name, (real) =>
      function (this: unknown, ...args) {
        const environment = ENVIRONMENT.getStore();
        if (environment === undefined) return Reflect.apply(real, this, args);
        return virtual({ environment, real: () => Reflect.apply(real, this, args) }, ...args);
      });
  }
}

/** Gives simulated actors the virtual implementation of `new target[name]()`. */
export function patchClass(target: object, name: string, virtual: VirtualImplementation): void {
  const type = Reflect.get(target, name) as (new (...args: unknown[]) => object) | undefined;
  if (type === undefined) return;
  const value = new Proxy(type, {
    construct(_, args, newTarget) {
      const environment = ENVIRONMENT.getStore();
      const real = (): object => Reflect.construct(type, args, newTarget);
      return environment === undefined ? real() : virtual({ environment, real }, ...args) as object;
    },
  });
  Reflect.defineProperty(target, name, { value, writable: true });
}

/** Returns the names of the own functions of `target`, excluding classes. */
export function functionsOf(target: object): string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(target))
    .filter(([name, { value }]) =>
      /^[a-z]/.test(name) && name !== "constructor" && typeof value === "function"
    )
    .map(([name]) => name);
}

/** Passes each value of the getter `prototype[name]` through `replace`. */
export function wrapGetter<T>(
  prototype: object,
  name: string,
  replace: (real: T) => unknown,
): void {
  const real = Object.getOwnPropertyDescriptor(prototype, name)?.get;
  if (real === undefined) return;
  Reflect.defineProperty(prototype, name, {
    get() {
      return replace(real.call(this));
    },
  });
}
