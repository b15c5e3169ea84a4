// Objects whose methods are bound on first use. An actor's context has many methods, and most actors
// use one or two.

const STATE = Symbol.for("troupe.inside");

type Target = Record<string | symbol, unknown>;
type Getters<State> = Readonly<Record<string, (state: State) => unknown>>;

/** Creates objects that behave as if they had all getters and bound methods as own properties. */
export class LazyObjects<State, T extends object> {
  readonly getters: ReadonlyMap<string | symbol, (state: State) => unknown>;
  readonly methods: ReadonlyMap<string | symbol, (this: State) => unknown>;

  constructor(getters: Getters<State>, methods: object) {
    this.getters = new Map(Object.entries(getters));
    this.methods = new Map(Object.entries(methods));
  }

  create(state: State): T {
    return new Proxy({}, new Handler(this, state)) as T;
  }

  stateOf(object: T): State {
    return (object as Target)[STATE] as State;
  }
}

/** Serves reads directly. Any other operation, such as a spread, first defines all properties. */
class Handler<State> implements ProxyHandler<Target> {
  /** Undefined after all properties have been defined. */
  #missing: LazyObjects<State, object> | undefined;
  readonly #state: State;

  constructor(missing: LazyObjects<State, object>, state: State) {
    this.#missing = missing;
    this.#state = state;
  }

  get(target: Target, name: string | symbol): unknown {
    const getter = this.#missing?.getters.get(name);
    if (getter !== undefined) return getter(this.#state);
    const method = this.#missing?.methods.get(name);
    if (method !== undefined) return target[name] ??= method.bind(this.#state);
    return name === STATE ? this.#state : target[name];
  }

  #fill(target: Target): Target {
    for (const name of this.#missing?.methods.keys() ?? []) this.get(target, name);
    for (const [name, getter] of this.#missing?.getters ?? []) {
      const get = (): unknown => getter(this.#state);
      const set = (value: unknown): void =>
        void Object.defineProperty(target, name, { value, writable: true });
      Object.defineProperty(target, name, { get, set, enumerable: true, configurable: true });
    }
    this.#missing = undefined;
    return target;
  }

  has(target: Target, name: string | symbol): boolean {
    return name in this.#fill(target);
  }

  ownKeys(target: Target): (string | symbol)[] {
    return Reflect.ownKeys(this.#fill(target));
  }

  getOwnPropertyDescriptor(target: Target, name: string | symbol): PropertyDescriptor | undefined {
    return Reflect.getOwnPropertyDescriptor(this.#fill(target), name);
  }

  defineProperty(target: Target, name: string | symbol, property: PropertyDescriptor): boolean {
    return Reflect.defineProperty(this.#fill(target), name, property);
  }

  preventExtensions(target: Target): boolean {
    return Reflect.preventExtensions(this.#fill(target));
  }
}
