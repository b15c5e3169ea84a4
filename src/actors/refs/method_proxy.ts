// The objects behind `ref.ask` and `ref.tell`, which have a method for every name.

/** V8 gives an object without a prototype a hash table, but not an object that inherits from one. */
export const NO_PROPERTIES: object = Object.create(null);

/** Limits the memory that a program with computed method names uses. */
const MAX_SHARED_METHODS = 1_000;

type Call<T> = (owner: T, method: string, args: unknown[]) => unknown;
type SharedMethod<T> = (this: T, ...args: unknown[]) => unknown;

/** The target of a proxy. Its properties are the methods that have been read. */
class Methods<T> {
  [method: string]: unknown;
  readonly #owner: T;

  constructor(owner: T) {
    this.#owner = owner;
  }

  static ownerOf<T>(methods: Methods<T>): T {
    return methods.#owner;
  }
}

Object.setPrototypeOf(Methods.prototype, null);
Reflect.deleteProperty(Methods.prototype, "constructor");

/**
 * Creates proxies whose methods call one function. Actors can hold very many refs, and each object
 * that a call visits may be a cache miss. All proxies of one kind therefore share this handler, and
 * each method is only a shared function that is bound to the owner.
 */
export class MethodProxies<T> implements ProxyHandler<Methods<T>> {
  readonly #call: Call<T>;
  readonly #shared = new Map<string, SharedMethod<T>>();

  constructor(call: Call<T>) {
    this.#call = call;
  }

  create(owner: T): unknown {
    return new Proxy(new Methods(owner), this);
  }

  get(methods: Methods<T>, method: string | symbol): unknown {
    // `await` looks for a `then` method on any object, and `JSON.stringify` looks for `toJSON`.
    // Hide both names, so that these lookups do not send messages to the actor.
    if (typeof method !== "string" || method === "then" || method === "toJSON") return undefined;
    return methods[method] ??= this.#findShared(method).bind(Methods.ownerOf(methods));
  }

  #findShared(method: string): SharedMethod<T> {
    let shared = this.#shared.get(method);
    if (shared !== undefined) return shared;
    if (this.#shared.size >= MAX_SHARED_METHODS) this.#shared.clear();
    shared = createSharedMethod(this.#call, method);
    this.#shared.set(method, shared);
    return shared;
  }
}

/** The name of the function survives a minifier, and marks it without a further property. */
function createSharedMethod<T>(call: Call<T>, method: string): SharedMethod<T> {
  return {
    "troupe.method"(this: T, ...args: unknown[]): unknown {
      return call(this, method, args);
    },
  }["troupe.method"];
}

/** Whether `fn` is a method of `ask` or `tell`, which sends all of its arguments in a message. */
export function isRemoteMethod(fn: { readonly name: string }): boolean {
  return fn.name === "bound troupe.method";
}
