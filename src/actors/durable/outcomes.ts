// The stored form of an idempotent call's outcome.

import { decodeError, encodeError } from "../codec/error_codec.ts";
import { toJson } from "../codec/json.ts";
import type { Hashing } from "../context.ts";
import { refuse, RefusedError, show } from "../errors.ts";
import { MAX_VALUE_MIB } from "../key_protocol/messages.ts";

interface Outcome {
  /** The result of {@linkcode hashCall}. */
  readonly call: string;
  readonly result?: unknown;
  readonly refusal?: Readonly<Record<string, unknown>>;
}

/** Identifies a method and its arguments, whatever the order of their properties. */
export function hashCall(hashing: Hashing, method: string, args: readonly unknown[]): string {
  const hash = (data: Uint8Array | string): string => {
    if (hashing.sha256Hex !== undefined) return hashing.sha256Hex(data);
    const bytes = typeof data === "string" ? new TextEncoder().encode(data) : data;
    const digest = hashing.sha256().update(bytes).digest();
    return Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
  };
  const parents = new Set<object>();
  const normalize = (value: unknown): unknown => {
    if (typeof value === "bigint") return { bigint: String(value) };
    if (typeof value !== "object" || value === null) return value;
    if (parents.has(value)) {
      refuse(
        `The arguments of "${method}" have a circular reference. Remove it to use idempotencyKey.`,
      );
    }
    parents.add(value);
    const normalized = normalizeObject(value);
    parents.delete(value);
    return normalized;
  };
  const normalizeObject = (value: object): unknown => {
    if (value instanceof ArrayBuffer) return { bytes: hash(new Uint8Array(value)) };
    if (ArrayBuffer.isView(value)) {
      return { bytes: hash(new Uint8Array(value.buffer, value.byteOffset, value.byteLength)) };
    }
    if (Symbol.iterator in value) return Array.from(value as Iterable<unknown>, normalize);
    if (value instanceof Date) return value;
    if (value instanceof RegExp || value instanceof Error) return String(value);
    const fields = Object.entries(value).sort(([a], [b]) => a < b ? -1 : 1);
    return Object.fromEntries(fields.map(([name, field]) => [name, normalize(field)]));
  };
  return hash(JSON.stringify(normalize([method, ...args]))).slice(0, 16);
}

/** @throws InvalidOptionError unless `result` is undefined or JSON */
export function encodeResult(call: string, result: unknown): string {
  return toJson({ call, result } satisfies Outcome, "idempotent call", MAX_VALUE_MIB);
}

/** Keeps the class, the message and the fields that are JSON. */
export function encodeRefusal(call: string, error: Error): string {
  const refusal = encodeError(error, (read, name) => {
    try {
      return { value: JSON.parse(toJson(read(), name)) };
    } catch {
      return undefined;
    }
  });
  const outcome: Outcome = { call, refusal: { ...refusal, stack: String(error) } };
  return toJson(outcome, "idempotent call", MAX_VALUE_MIB);
}

/** Returns the saved result, or throws the saved refusal. */
export function replay(id: string, call: string, text: string): unknown {
  const outcome: Outcome = JSON.parse(text);
  if (outcome.call !== call) {
    const error = new RefusedError(
      `The idempotencyKey ${show(id)} was already used with another method or other arguments. ` +
        "Use a new idempotencyKey for each request.",
    );
    throw Object.assign(error, { isIdempotencyKeyReused: true });
  }
  if (outcome.refusal === undefined) return outcome.result;
  throw decodeError(outcome.refusal, (error) => error, (field) => field);
}
