// The stored form of an idempotent call's outcome.

import { decodeError, encodeError } from "../../actors/codec/error_codec.ts";
import { toJson } from "../../actors/codec/json.ts";
import { RefusedError, show } from "../../actors/errors.ts";
import { MAX_VALUE_MIB } from "../../actors/key_protocol/messages.ts";
import type { CallHash } from "./call_hash.ts";

interface Outcome extends CallHash {
  readonly result?: unknown;
  readonly refusal?: Readonly<Record<string, unknown>>;
}

/** @throws InvalidOptionError unless `result` is undefined or JSON */
export function encodeResult(hash: CallHash, result: unknown): string {
  return toJson({ ...hash, result } satisfies Outcome, "idempotent call", MAX_VALUE_MIB);
}

/** Keeps the class, the message and the fields that are JSON. */
export function encodeRefusal(hash: CallHash, error: Error): string {
  const refusal = encodeError(error, (read, name) => {
    try {
      return { value: JSON.parse(toJson(read(), name)) };
    } catch {
      return undefined;
    }
  });
  const outcome: Outcome = { ...hash, refusal: { ...refusal, stack: String(error) } };
  return toJson(outcome, "idempotent call", MAX_VALUE_MIB);
}

/** Returns the saved result, or throws the saved refusal. */
export function replay(id: string, hash: CallHash, text: string): unknown {
  const outcome: Outcome = JSON.parse(text);
  const differs = (field: keyof CallHash): boolean =>
    outcome[field] !== undefined && outcome[field] !== hash[field];
  if (differs("call") || differs("exactCall") || differs("details")) {
    const error = new RefusedError(
      `The idempotencyKey ${show(id)} was already used with another method or other arguments. ` +
        "Use a new idempotencyKey for each request.",
    );
    throw Object.assign(error, { isIdempotencyKeyReused: true });
  }
  if (outcome.refusal === undefined) return outcome.result;
  throw decodeError(outcome.refusal, (error) => error, (field) => field);
}
