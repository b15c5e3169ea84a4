// Lets several copies of troupe in one program, such as in a monorepo, recognize each other's
// objects through global symbols.

/** Returns the thread-wide value for `key`. The first caller in any copy of troupe creates it. */
export function sharedAcrossCopies<T>(key: string, make: () => T): T {
  return (globalThis as Record<symbol, T | undefined>)[Symbol.for(`troupe.${key}`)] ??= make();
}

/**
 * Makes `instanceof type` also accept objects from another copy of troupe whose class was branded
 * with the same `key`.
 */
export function brandClass(type: { readonly prototype: object }, key: string): void {
  const brand = Symbol.for(`troupe.${key}`);
  Object.defineProperty(type.prototype, brand, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value: (value: unknown) => typeof value === "object" && value !== null && brand in value,
  });
}

/**
 * Makes `instanceof` work across copies of troupe for `base` and all of its subclasses. Classes
 * from another copy are matched by name.
 */
export function brandClassHierarchy(base: { readonly prototype: object }, key: string): void {
  const family = Symbol.for(`troupe.${key}`);
  Object.defineProperty(base.prototype, family, { value: base });
  Object.defineProperty(base, Symbol.hasInstance, {
    value(this: { readonly name: string; readonly prototype: object }, value: unknown): boolean {
      const own = (Object(value) as Record<symbol, unknown>)[family];
      if (own === undefined) return false;
      if (own === base) return Object.prototype.isPrototypeOf.call(this.prototype, value as object);
      let type = Object.getPrototypeOf(value);
      while (type !== null) {
        if (type.constructor.name === this.name) return true;
        type = Object.getPrototypeOf(type);
      }
      return false;
    },
  });
}
