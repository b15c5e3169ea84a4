// Serializes errors for messages, and restores them as instances of their registered classes.

import * as actorErrors from "../errors.ts";
import { sharedAcrossCopies } from "../util/package_copies.ts";
import { DiskError } from "../disk.ts";
import { errorClassNames } from "../util/is_error.ts";
import { withStackLimit } from "../util/stack_limit.ts";

type ErrorClass =
  & { readonly prototype: Error; readonly name: string }
  // deno-lint-ignore no-explicit-any
  & (abstract new (...args: any[]) => Error);

export type ErrorClasses = Map<string, ErrorClass>;

let threadClasses: () => ErrorClasses | undefined = () => undefined;

/**
 * Lets each simulated thread have its own table of error classes. This mirrors real threads, in
 * which each thread that imports a module gets separate classes with the same names.
 *
 * @param current returns the table of the simulated thread that is running now
 */
export function scopeErrorClasses(current: () => ErrorClasses | undefined): void {
  threadClasses = current;
}

const classes: ErrorClasses = new Map();
/** The error classes registered with any copy of troupe in this thread. */
const allClasses = sharedAcrossCopies("errors", () => new Map<string, ErrorClass>());

/**
 * The original class names of each received error whose class is not registered in this thread. If
 * this thread forwards the error, it sends these names along, so that the final receiver can still
 * restore the class.
 */
const unknownClasses = new WeakMap<Error, readonly string[]>();

/**
 * Registers error classes so that `instanceof` works for errors that actors throw. Errors are
 * copied like any other message, even within one thread. An unregistered error keeps its name,
 * message, stack, cause and own fields, but arrives as an instance of its nearest registered base
 * class.
 *
 * Call `reviveError()` in the module that defines the class, so that every thread that imports the
 * class registers it. Classes are identified by name.
 *
 * @example
 * ```ts
 * import { Refusal, reviveError } from "troupe/actor";
 * class OutOfStock extends Refusal { readonly code = "out_of_stock"; }
 * reviveError(OutOfStock);
 * ```
 */
export function reviveError(...types: readonly ErrorClass[]): void {
  const own = threadClasses();
  for (const type of types) {
    own?.set(type.name, type);
    if (own !== undefined && classes.has(type.name)) continue;
    classes.set(type.name, type);
    allClasses.set(type.name, type);
  }
}

/** Registers every error class that `module` exports, as {@linkcode reviveError} does. */
export function reviveErrorsOf(module: object): void {
  for (const exported of Object.values(module)) {
    if (typeof exported === "function" && exported.prototype instanceof Error) {
      reviveError(exported);
    }
  }
}

reviveError(Error, TypeError, RangeError, SyntaxError, ReferenceError, EvalError, URIError);
reviveError(AggregateError, DiskError);
reviveErrorsOf(actorErrors);

/** Reads and encodes one field of an error. Returns undefined if the field must be omitted. */
type EncodeField = (read: () => unknown, name: string) => { readonly value: unknown } | undefined;

/** The own fields of an error that the runtime defines as non-enumerable. */
const NON_ENUMERABLE = ["cause", "errors"];
const NON_ENUMERABLE_ON_BUN = [
  ...NON_ENUMERABLE,
  "line",
  "column",
  "originalLine",
  "originalColumn",
  "sourceURL",
];

/**
 * Converts an error to cloneable data: its class names, name, message, stack and own fields,
 * including `cause` and `errors`.
 */
export function encodeError(error: Error, encodeField: EncodeField): Record<string, unknown> {
  const fields: Record<string, unknown> = {};
  for (const key of Object.getOwnPropertyNames(error)) {
    if (key === "message" || key === "stack" || key === "name") continue;
    const own = error as unknown as Readonly<Record<string, unknown>>;
    const encoded = encodeField(() => own[key], key);
    if (encoded !== undefined) fields[key] = encoded.value;
  }
  return {
    classes: unknownClasses.get(error) ?? errorClassNames(error),
    name: readString(() => error.name),
    message: readString(() => error.message),
    stack: readString(() => error.stack ?? "") || undefined,
    fields,
  };
}

/** Marks a result of {@linkcode encodeError} as coming from a method that had started. */
export function markDelivered(encoded: unknown): void {
  const { fields } = encoded as { readonly fields: Record<string, unknown> };
  fields["delivered"] = "yes";
}

/**
 * Returns the result of `read` as a string, or an empty string if that throws. An error's fields
 * can hold any value, and reading `stack` stringifies the other fields.
 */
function readString(read: () => unknown): string {
  try {
    return String(read());
  } catch {
    return "";
  }
}

export function decodeError(
  tagged: { readonly [field: string]: unknown },
  keep: <T>(result: T) => T,
  part: (inner: unknown) => unknown,
): Error {
  const error = keep(errorWithoutStack(tagged["message"] as string));
  const line = (tagged["classes"] as readonly string[]).map((name) =>
    threadClasses()?.get(name) ?? classes.get(name) ?? allClasses.get(name)
  );
  if (line[0] === undefined) unknownClasses.set(error, tagged["classes"] as readonly string[]);
  const type = line.find((known) => known !== undefined);
  if (type !== undefined) Object.setPrototypeOf(error, type.prototype);
  defineField(error, "stack", tagged["stack"], false);
  if (error.name !== tagged["name"]) defineField(error, "name", tagged["name"], false);
  const fields = tagged["fields"] as Record<string, unknown>;
  const isFromBun = "originalLine" in fields && "sourceURL" in fields;
  const hidden = isFromBun ? NON_ENUMERABLE_ON_BUN : NON_ENUMERABLE;
  for (const key of Object.keys(fields)) {
    defineField(error, key, part(fields[key]), !hidden.includes(key));
  }
  return error;
}

/** Creates an Error without capturing a stack trace, which is most of the cost of an error. */
export function errorWithoutStack(message: string): Error {
  return withStackLimit(0, () => new Error(message));
}

/** Defines an own property on `error`, even if its class has a getter with that name. */
function defineField(error: Error, key: string, value: unknown, enumerable: boolean): void {
  Object.defineProperty(error, key, { value, writable: true, configurable: true, enumerable });
}
