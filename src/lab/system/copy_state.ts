// Copies the data of a `state` event. Unlike `structuredClone()`, it keeps what a message keeps.

import { isNodeBuffer, toNodeBuffer } from "../../actors/codec/buffers.ts";
import { isMap, isObject, isSet, kindOf, setOwnProperty } from "../../actors/codec/deep_copy.ts";
import { isRef } from "../../actors/refs/make_ref.ts";
import { isNameRef } from "../../actors/refs/name_refs.ts";
import { cloneAsMessage } from "../../simulation/testing/model.ts";
import { isError } from "../../actors/util/is_error.ts";

/**
 * Returns a deep copy in which a `Buffer` stays a `Buffer`. Refs and errors are not copied.
 *
 * @param copies the copy of each object so far, which preserves cycles
 */
export function copyState<T>(value: T, copies: Map<object, unknown> = new Map()): T {
  if (!isObject(value) || isRef(value) || isNameRef(value) || isError(value)) return value;
  if (copies.has(value)) return copies.get(value) as T;
  const keep = <Copy>(copy: Copy): Copy => {
    copies.set(value, copy);
    return copy;
  };
  if (isMap(value)) {
    const map = keep(new Map());
    for (const [key, part] of value) map.set(copyState(key, copies), copyState(part, copies));
    return map as T;
  }
  if (isSet(value)) {
    const set = keep(new Set());
    for (const part of value) set.add(copyState(part, copies));
    return set as T;
  }
  if (Array.isArray(value) || kindOf(value) === "Object") {
    const fields = keep((Array.isArray(value) ? new Array(value.length) : {}) as Fields);
    for (const key of Object.keys(value)) {
      setOwnProperty(fields, key, copyState((value as Fields)[key], copies));
    }
    return fields as T;
  }
  if (!isNodeBuffer(value)) return keep(cloneAsMessage(value));
  return keep(toNodeBuffer(new Uint8Array(value as unknown as Uint8Array))) as T;
}

type Fields = Record<string, unknown>;
