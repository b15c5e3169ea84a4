import { inspect } from "node:util";
import { isRef } from "../actor/make_ref.ts";

/** `value` as JavaScript, whole, for people. */
export function valueText(value: unknown): string {
  return inspect(value, {
    depth: Infinity,
    maxArrayLength: Infinity,
    maxStringLength: Infinity,
    breakLength: Infinity,
    sorted: true,
  });
}

/** A copy of `value` as a message would carry it: instances of classes are plain, a Buffer is bytes. Refs and functions in it stay what they are. */
export function asSent<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (isRef(value)) return value;
  try {
    return structuredClone(value);
  } catch {
    if (Array.isArray(value)) return value.map(asSent) as T;
    if (Object.getPrototypeOf(value) !== Object.prototype) return value;
    return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, asSent(part)])) as T;
  }
}

/** A text that is the same for values that hold the same as messages, in whatever order their keys were set, and for no others. */
export function keyText(value: unknown): string {
  // Most values are of these kinds, for which `inspect` takes ten times as long.
  if (typeof value === "number") return String(value);
  if (typeof value === "string") return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(keyText).join()}]`;
  return valueText(asSent(value));
}
