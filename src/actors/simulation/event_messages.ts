// The messages that carry events from a simulated thread to the main thread. They are most of a
// simulation's messages, so they take a shorter path than other calls.

import { decode } from "../codec/decode.ts";
import { encode } from "../codec/encode.ts";
import type { Envelope, TellEnvelope } from "../codec/envelope.ts";
import type { SystemEvent } from "../host.ts";
import { kernelId } from "../ids.ts";
import { costOf } from "../node/credits.ts";
import type { Sender } from "../refs/make_ref.ts";
import { MAIN } from "../runtime/core/kernel.ts";

const MAIN_KERNEL = kernelId(MAIN);

/**
 * Only the event's data needs a deep copy. Data that cannot be cloned is left out.
 *
 * @param isBuiltIn whether the thread belongs to the built-in cluster, whose events use no credits
 */
export function encodeEvent(event: SystemEvent, sender: Sender, isBuiltIn: boolean): TellEnvelope {
  if (isBuiltIn && isFlat(event.data)) {
    return toEnvelope({ ...event, data: { ...event.data } }, false, 0);
  }
  try {
    const { value, coded, bytes } = encode(event.data, "data", sender);
    return toEnvelope({ ...event, data: value }, coded, bytes);
  } catch {
    return toEnvelope({ ...event, data: {} }, false, 0);
  }
}

function isFlat(data: SystemEvent["data"]): boolean {
  for (const name in data) {
    const value = data[name];
    if (typeof value !== "string" && typeof value !== "number") return false;
  }
  return true;
}

function toEnvelope(event: object, coded: boolean, bytes: number): TellEnvelope {
  const [args, cost] = [[event], costOf(bytes)];
  return { kind: "tell", to: MAIN_KERNEL, method: "event", args, coded, cost, meta: undefined };
}

export function isEventMessage(envelope: Envelope): envelope is TellEnvelope {
  return envelope.kind === "tell" && envelope.to === MAIN_KERNEL && envelope.method === "event";
}

export function decodeEvent({ args, coded }: TellEnvelope, sender: Sender): SystemEvent {
  const [event] = decode({ value: args, coded }, sender) as [SystemEvent];
  return event;
}
