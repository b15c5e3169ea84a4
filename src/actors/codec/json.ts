// Serializes values as JSON, and rejects those that JSON would silently change.

import { InvalidOptionError } from "../errors.ts";

/** The name of a value, followed by property names and array indexes. */
type Path = (string | number)[];

/**
 * Returns `value` as JSON. Properties whose value is `undefined` are omitted.
 *
 * @param field the name of `value` in error messages
 * @param maxMiB the limit for the JSON in UTF-8
 * @param maxDepth the limit for the nesting, in which `value` itself has level 1
 * @throws InvalidOptionError if the value is too large or too deep, or with the path of the first
 * part that would not survive a round trip
 */
export function toJson(
  value: unknown,
  field: string,
  maxMiB: number = Infinity,
  maxDepth: number = Infinity,
): string {
  const maxBytes = maxMiB * 2 ** 20;
  if (checkJson(value, [field], undefined, maxBytes, maxDepth) >= 0) {
    const text = JSON.stringify(value);
    // A UTF-16 code unit takes one to three bytes in UTF-8.
    if (3 * text.length <= maxBytes || new TextEncoder().encode(text).length <= maxBytes) {
      return text;
    }
  }
  throw new InvalidOptionError(field, undefined, `at most ${maxMiB} MiB`, {
    message: `${field} is larger than ${maxMiB} MiB as JSON`,
    hint: "Split the data among several keys.",
  });
}

/**
 * Recursively checks that `value` survives a JSON round trip. Returns `budget` minus a lower bound
 * of its size, and stops once that is negative. `parents` holds the enclosing objects, and is
 * created for the first nested object.
 */
function checkJson(
  value: unknown,
  path: Path,
  parents: Set<unknown> | undefined,
  budget: number,
  maxDepth: number,
): number {
  if (path.length > maxDepth) throw tooDeepError(path[0] as string, maxDepth);
  if (typeof value === "string") return budget - value.length - 2;
  const isObject = typeof value === "object" && value !== null;
  const problem = isObject && parents?.has(value) ? "a circular reference" : describeNonJson(value);
  if (problem !== undefined) {
    const field = path.map((step) => typeof step === "number" ? `[${step}]` : `.${step}`).join("")
      .slice(1);
    throw new InvalidOptionError(field, value, "a JSON value", {
      message: `${field} is ${problem} and cannot be stored as JSON`,
      hint: "Use plain objects, arrays, strings, finite numbers, booleans and null.",
    });
  }
  if (!isObject) return budget - 1;
  parents?.add(value);
  const keys = Array.isArray(value) ? undefined : Object.keys(value);
  const { length } = keys ?? value as unknown[];
  for (let index = 0; index < length && budget >= 0; index++) {
    const key = keys?.[index];
    const item = (value as Record<string, unknown>)[key ?? index];
    if (key !== undefined && item === undefined) continue;
    if (typeof item === "object") parents ??= new Set([value]);
    path.push(key ?? index);
    budget = checkJson(
      item,
      path,
      parents,
      budget - (key === undefined ? 1 : key.length + 4),
      maxDepth,
    );
    path.pop();
  }
  parents?.delete(value);
  return budget - 1;
}

function tooDeepError(field: string, maxDepth: number): Error {
  return new InvalidOptionError(field, undefined, `at most ${maxDepth} levels`, {
    message: `${field} is nested more than ${maxDepth} levels deep`,
    hint: "Flatten the data.",
  });
}

/** Describes `value` if JSON has no such type. Does not look inside arrays and objects. */
function describeNonJson(value: unknown): string | undefined {
  if (value === null || typeof value === "string" || typeof value === "boolean") return undefined;
  if (typeof value === "number") return Number.isFinite(value) ? undefined : String(value);
  if (value === undefined) return "undefined";
  if (typeof value !== "object") return `a ${typeof value}`;
  const prototype = Object.getPrototypeOf(value);
  // Detect plain objects from any realm: their prototype, `Object.prototype`, has no prototype
  // itself.
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  return isPlain || Array.isArray(value) ? undefined : `an instance of ${value.constructor.name}`;
}

export function parseFrozen<T>(text: string): T {
  const root = JSON.parse(text);
  // A reviver would overflow the stack on deeply nested values that `toJson()` accepts.
  const pending: object[] = [];
  for (let value = root; typeof value === "object" && value !== null; value = pending.pop()) {
    for (const item of Object.values(value)) {
      if (typeof item === "object" && item !== null) pending.push(item);
    }
    Object.freeze(value);
  }
  return root;
}

/**
 * Decodes `bytes` as UTF-8, and throws a `SyntaxError` for invalid input. Lenient decoding would
 * garble characters, and the next write would save them.
 */
export function decodeUtf8(bytes: Uint8Array): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new SyntaxError("JSON must be encoded as UTF-8", { cause });
  }
}
