// Getters that many objects share, which makes actor contexts cheap to create and to
// garbage-collect.

/**
 * Adds the same getter functions to many objects. Per-object getters would give each object its own
 * hidden class, which retains the getters' closures until a full garbage collection. The getters
 * are own enumerable properties, so spreading an object copies their values.
 *
 * @example
 * ```ts
 * const GETTERS = new SharedGetters<Clock, { readonly now: number }>({ now: (clock) => clock.now() });
 * const watch = GETTERS.addTo({ name: "mine" }, clock);
 * watch.now;
 * ```
 */
export class SharedGetters<Inside, Fields> {
  readonly #inside = Symbol.for("troupe.inside");
  readonly #getters: { readonly name: string; readonly descriptor: PropertyDescriptor }[] = [];

  /** @param read for each getter, computes the value from the object's private state */
  constructor(read: { readonly [Name in keyof Fields]: (inside: Inside) => Fields[Name] }) {
    const inside = this.#inside;
    for (const [name, get] of Object.entries<(inside: Inside) => unknown>(read)) {
      const descriptor = {
        enumerable: true,
        configurable: true,
        get(this: { readonly [inside: symbol]: unknown }): unknown {
          return get(this[inside] as Inside);
        },
      };
      this.#getters.push({ name, descriptor });
    }
  }

  /** @param state the private state that the getters read */
  addTo<T extends object>(object: T, state: Inside): T & Fields {
    Object.defineProperty(object, this.#inside, { value: state });
    // This loop is twice as fast as `Object.defineProperties()`.
    for (const { name, descriptor } of this.#getters) {
      Object.defineProperty(object, name, descriptor);
    }
    return object as T & Fields;
  }

  stateOf(object: object): Inside {
    return (object as { readonly [inside: symbol]: Inside })[this.#inside] as Inside;
  }
}
