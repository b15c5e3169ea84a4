// Validates the fields of messages from other peers.

import { BadMessageError, BadNameError, TooManyError } from "./errors.ts";
import { isLowerHex } from "./encodings.ts";
import { HASH_BYTES } from "./limits.ts";
import { checkSafeName, whyNotPortable } from "./safe_name.ts";

/**
 * Returns `value` as a record if it is an object with only the `known` fields.
 *
 * @param where the path of the value in the message, for the error
 * @throws BadMessageError if `value` is not an object or has an unknown field
 */
export function validFields(
  value: unknown,
  where: string,
  known: readonly string[],
): Readonly<Record<string, unknown>> {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new BadMessageError(where, value, "an object");
  }
  for (const key of Object.keys(value)) {
    if (!known.includes(key)) {
      throw new BadMessageError(where, key, `only the fields ${known.join(", ")}`);
    }
  }
  return value as Record<string, unknown>;
}

/** @throws BadMessageError unless `value` is an integer from `min` to `max` inclusive */
export function validInteger(value: unknown, where: string, min: number, max: number): number {
  if (!Number.isSafeInteger(value) || (value as number) < min || (value as number) > max) {
    throw new BadMessageError(where, value, `an integer from ${min} to ${max}`);
  }
  // Adding 0 converts -0 to 0, so that equal numbers behave identically.
  return value as number + 0;
}

/** @throws BadMessageError if `value` is not an array; TooManyError above `max` entries */
export function validList(value: unknown, where: string, max: number): readonly unknown[] {
  if (!Array.isArray(value)) throw new BadMessageError(where, value, "an array");
  if (value.length > max) throw new TooManyError(`Entries in ${where}`, value.length, max);
  return value;
}

/** @throws BadMessageError unless `value` has 64 lowercase hexadecimal digits */
export function validFileId(value: unknown, where = "file id"): string {
  if (typeof value !== "string" || value.length !== 2 * HASH_BYTES || !isLowerHex(value)) {
    throw new BadMessageError(where, value, "64 lowercase hexadecimal digits");
  }
  return value;
}

/** @throws BadMessageError unless `value` is one portable path segment of at most 128 characters */
export function validPeerId(value: unknown, where = "peer id"): string {
  if (typeof value !== "string" || value.includes("/") || value.length > 128) {
    throw new BadMessageError(where, value, "a string of 1 to 128 characters without /");
  }
  const why = whyNotPortable(validName(value, where));
  if (why !== undefined) throw new BadMessageError(where, value, `a safe name (${why})`);
  return value;
}

/** @throws BadMessageError unless `value` is a safe relative path according to `whyUnsafe` */
export function validName(value: unknown, where: string): string {
  try {
    return checkSafeName(value);
  } catch (error) {
    if (!(error instanceof BadNameError)) throw error;
    throw new BadMessageError(where, value, `a safe name (${error.why})`);
  }
}
