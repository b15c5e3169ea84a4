// Compares the states of a model, so that the search explores equal states only once.

import { isMap, isObject, isSet } from "../../actors/codec/deep_copy.ts";
import { InvalidOptionError } from "../../actors/mod.ts";
import { isRef } from "../../actors/refs/make_ref.ts";
import { isNameRef } from "../../actors/refs/name_refs.ts";
import { formatValue, hasOnlyFiniteNumbers, type Outcome, toCanonicalString } from "./model.ts";

/** The built-in classes whose content is in their properties and entries. */
const READABLE_CLASSES = /^(Object|Array|Map|Set|\w*Error)$/;
/** The source of a class that is built in or reads a private field, also after compilation. */
const HIDES_CONTENT =
  /this\.#[\w$]+(?![\w$(])|[pP]rivate(Field)?Get\(|\.get\(this\)|\[native code\]/;

/** Writes texts that are equal only for values with the same classes and content. */
export class ValueWriter {
  /** Whether a value had several keys in one map, set or object, so that their order can differ. */
  hasSeenOrder = false;
  readonly #sorts: boolean;
  readonly #onHidden: ((what: string) => void) | undefined;
  readonly #identities = new Map<unknown, number>();
  /** For each prototype, the name of the class if its instances can hide content. */
  readonly #hidingClasses = new Map<object, string | undefined>();
  /** The objects that contain the current one, each with its depth. */
  readonly #ancestors = new Map<object, number>();

  /**
   * @param sorts whether to ignore the order of keys
   * @param onHidden is called for a part whose content cannot be read, and which equals only itself
   */
  constructor(sorts: boolean, onHidden?: (what: string) => void) {
    this.#sorts = sorts;
    this.#onHidden = onHidden;
  }

  readonly write = (value: unknown): string => {
    if (typeof value === "string") return JSON.stringify(value);
    if (typeof value === "bigint") return `${value}n`;
    if (typeof value === "symbol") return this.#identify(value);
    if (typeof value === "function") return this.#writeHidden(value, "a function");
    if (!isObject(value)) return String(value);
    if (this.#ancestors.has(value)) return `^${this.#ancestors.get(value)}`;
    this.#ancestors.set(value, this.#ancestors.size);
    const text = this.#writeObject(value);
    this.#ancestors.delete(value);
    return text;
  };

  #writeObject(value: object): string {
    const prototype = Object.getPrototypeOf(value);
    if (prototype === Object.prototype) return this.#writeProperties(value);
    if (Array.isArray(value) && prototype === Array.prototype) {
      if (hasOnlyFiniteNumbers(value)) return JSON.stringify(value);
      return `[${Array.from(value, this.write).join()}]`;
    }
    if (isAtomic(value)) return formatValue(value);
    const name = this.#findHidingClass(prototype);
    if (name !== undefined) return this.#writeHidden(value, `the private content of ${name}`);
    const entries = isMap(value) || isSet(value)
      ? Array.from<unknown, string>(value, this.write)
      : [];
    return this.#identify(prototype) + this.#join(entries) + this.#writeProperties(value);
  }

  #writeProperties(value: object): string {
    return this.#join(
      Reflect.ownKeys(value).map((key) =>
        `${this.write(key)}:${this.write(Reflect.get(value, key))}`
      ),
    );
  }

  #join(parts: string[]): string {
    if (parts.length > 1) this.hasSeenOrder = true;
    return `{${(this.#sorts ? parts.sort() : parts).join()}}`;
  }

  #writeHidden(value: unknown, what: string): string {
    this.#onHidden?.(what);
    return this.#identify(value);
  }

  #identify(value: unknown): string {
    if (!this.#identities.has(value)) this.#identities.set(value, this.#identities.size);
    return `#${this.#identities.get(value)}`;
  }

  #findHidingClass(prototype: object | null): string | undefined {
    if (prototype === null) return undefined;
    if (!this.#hidingClasses.has(prototype)) {
      const name = String(prototype.constructor?.name);
      const hides = !READABLE_CLASSES.test(name) &&
        HIDES_CONTENT.test(String(prototype.constructor));
      const found = hides ? name : this.#findHidingClass(Object.getPrototypeOf(prototype));
      this.#hidingClasses.set(prototype, found);
    }
    return this.#hidingClasses.get(prototype);
  }
}

/** Returns whether `formatValue()` shows all of `value`, which has no keys to reorder. */
function isAtomic(value: object): boolean {
  return isRef(value) || isNameRef(value) || ArrayBuffer.isView(value) ||
    /^\[object (Date|RegExp|ArrayBuffer)\]$/.test(Object.prototype.toString.call(value));
}

/** @throws InvalidOptionError always, for a state that contains `what` */
export function refuseHiddenState(what: string): never {
  throw new InvalidOptionError("model", what, "", {
    message: `The model's state contains ${what}, so states cannot be compared`,
    hint: "Keep the state in arrays, maps, sets and public fields.",
  });
}

type Reorder = <T>(items: readonly T[]) => T[];

/** A reversal changes which of two keys comes first, and a rotation changes the middle key. */
const REORDERINGS: readonly Reorder[] = [
  (items) => items.toReversed(),
  (items) => [...items.slice(1), ...items.slice(0, 1)],
];

/** Returns whether an operation has another outcome if the keys of `state` are in another order. */
export function dependsOnOrder<State>(
  apply: (state: State) => Outcome<State>,
  state: State,
  outcome: Outcome<State>,
  sorted: ValueWriter,
): boolean {
  const describe = (one: Outcome<State>): string =>
    sorted.write(one.state) + ("answer" in one ? toCanonicalString(one.answer) : "");
  try {
    const expected = describe(outcome);
    return REORDERINGS.some((reorder) =>
      describe(apply(copyReordered(state, reorder) as State)) !== expected
    );
  } catch {
    return true; // Keeping the order is always right, and only slower.
  }
}

function copyReordered(value: unknown, reorder: Reorder): unknown {
  if (!isObject(value) || isAtomic(value)) return value;
  const copy = <T>(part: T): T => copyReordered(part, reorder) as T;
  if (Array.isArray(value)) return value.map(copy);
  let result: object = {};
  if (isMap(value)) result = new Map(reorder([...value]).map(copy));
  if (isSet(value)) result = new Set(reorder([...value]).map(copy));
  Object.assign(result, Object.fromEntries(reorder(Object.entries(value)).map(copy)));
  return Object.setPrototypeOf(result, Object.getPrototypeOf(value));
}
