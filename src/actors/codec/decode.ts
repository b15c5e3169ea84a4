// Decodes a message's content, and restores the refs, errors and streams in it.

import { fromModule } from "../definition.ts";
import { toNodeBuffer } from "./buffers.ts";
import { isMap, isObject, isSet, kindOf, TAG } from "./deep_copy.ts";
import { decodeError } from "./error_codec.ts";
import { NotCloneableError } from "../errors.ts";
import type { ActorId } from "../ids.ts";
import type { Sender } from "../refs/make_ref.ts";
import { makeRef } from "../refs/make_ref.ts";
import { makeNameRef } from "../refs/name_refs.ts";
import { RemoteStream } from "../refs/remote_stream.ts";
import { isPort } from "./transfer.ts";

/** Reverses `encode`, modifying the value in place. Refs in the result are bound to `sender`. */
export function decode(
  encoded: { readonly value: unknown; readonly coded: boolean },
  sender: Sender,
): unknown {
  return encoded.coded ? restore(encoded.value, sender, new Map()) : encoded.value;
}

/** Replaces tagged placeholders. `visited` holds each object's result, to preserve cycles. */
function restore(value: unknown, sender: Sender, visited: Map<object, unknown>): unknown {
  if (!isObject(value)) return value;
  if (visited.has(value)) return visited.get(value);
  const keep = <T>(result: T): T => {
    visited.set(value, result);
    return result;
  };
  const part = (inner: unknown): unknown => restore(inner, sender, visited);

  if (isMap(value)) {
    keep(value);
    const entries = [...value];
    value.clear();
    for (const [key, inner] of entries) value.set(part(key), part(inner));
  } else if (isSet(value)) {
    keep(value);
    const items = [...value];
    value.clear();
    for (const inner of items) value.add(part(inner));
  } else if (Array.isArray(value) || kindOf(value) === "Object" && !isPort(value)) {
    if (Object.hasOwn(value, TAG)) return restoreTagged(value as Tagged, sender, keep, part);
    keep(value);
    restoreFields(value as unknown as Record<string, unknown>, part);
  }
  return value;
}

/** Decodes the object-valued fields of `record` in place. Primitives need no decoding. */
function restoreFields(
  record: Record<string, unknown>,
  part: (inner: unknown) => unknown,
): void {
  for (const key of Object.keys(record)) {
    const inner = record[key];
    if (isObject(inner)) record[key] = part(inner);
  }
}

interface Tagged {
  readonly [TAG]: string;
  readonly [field: string]: unknown;
}

/** Rebuilds the value that a tagged placeholder represents. */
function restoreTagged(
  tagged: Tagged,
  sender: Sender,
  keep: <T>(result: T) => T,
  part: (inner: unknown) => unknown,
): unknown {
  switch (tagged[TAG]) {
    case "ref":
      return keep(makeRef(sender, tagged["id"] as ActorId, tagged["name"] as string | undefined));
    case "via":
      return keep(makeNameRef(sender, tagged["name"] as string));
    case "stream":
      return keep(new RemoteStream(sender, tagged["actor"] as ActorId, tagged["ask"] as number));
    case "buffer":
      return keep(toNodeBuffer(tagged["bytes"] as Uint8Array));
    case "definition": {
      if (tagged["inline"] !== undefined) return keep(tagged["inline"]);
      const source = tagged["source"] as { url: string; export: string };
      const kind = tagged["kind"] as "worker" | "supervisor";
      return keep({ ...fromModule(source.url, source.export), kind });
    }
    case "instance":
      return keep(tagged["value"]);
    case "error":
      return decodeError(tagged, keep, part);
    case "plain": {
      const inner = tagged["value"] as Record<string, unknown>;
      keep(inner);
      restoreFields(inner, part);
      return inner;
    }
    default:
      throw new NotCloneableError(
        "A value",
        `marked with the unknown tag "${String(tagged[TAG])}"`,
      );
  }
}
