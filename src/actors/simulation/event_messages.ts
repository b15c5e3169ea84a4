// The messages that carry events from a simulated thread to the main thread. They are most of a
// simulation's messages, so they take a shorter path than other calls.

import { decode } from "../codec/decode.ts";
import { encode } from "../codec/encode.ts";
import type { Envelope, TellEnvelope } from "../codec/envelope.ts";
import type { SystemEvent } from "../host.ts";
import { kernelId } from "../ids.ts";
import type { Sender } from "../refs/make_ref.ts";
import { MAIN } from "../runtime/core/kernel.ts";

const MAIN_KERNEL = kernelId(MAIN);

/** Only the event's data needs a deep copy. Data that cannot be cloned is left out. */
export function encodeEvent(event: SystemEvent, sender: Sender): TellEnvelope {
  try {
    if (isFlat(event.data)) return toEnvelope(event, { ...event.data }, false);
    const { value, coded } = encode(event.data, "data", sender);
    return toEnvelope(event, value, coded);
  } catch {
    return toEnvelope(event, {}, false);
  }
}

/** Whether `data` has only strings and numbers, so that a shallow copy is a complete copy. */
function isFlat(data: SystemEvent["data"]): boolean {
  if (Object.getPrototypeOf(data) !== Object.prototype) return false;
  for (const name in data) {
    const value = data[name];
    if (typeof value !== "string" && typeof value !== "number") return false;
  }
  return true;
}

/** Messages to a kernel are never held back, so their cost in credits does not matter. */
function toEnvelope(event: SystemEvent, data: unknown, coded: boolean): TellEnvelope {
  const args = [{ ...event, data }];
  return { kind: "tell", to: MAIN_KERNEL, method: "event", args, coded, cost: 1, meta: undefined };
}

export function isEventMessage(envelope: Envelope): envelope is TellEnvelope {
  return envelope.kind === "tell" && envelope.to === MAIN_KERNEL && envelope.method === "event";
}

export function decodeEvent({ args, coded }: TellEnvelope, sender: Sender): SystemEvent {
  const [event] = decode({ value: args, coded }, sender) as [SystemEvent];
  return event;
}
