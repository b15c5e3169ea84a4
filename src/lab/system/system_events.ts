// Prepares the events of a user's system for triggers and for the trace.

import type { ExitReason, NodeId, SystemEvent } from "../../actors/mod.ts";
import { REGISTRY_NAME } from "../../actors/registry/mod.ts";
import { formatTraceValue } from "../../actors/simulation/trace/format_value.ts";
import { isError } from "../../actors/util/is_error.ts";

/**
 * Returns a listener that passes events on to `emit` with the actor's name in `data.actor`. The
 * exit of a thread also produces an `actor.exited` event for each named actor in that thread.
 */
export function nameEvents(emit: (event: SystemEvent) => void): (event: SystemEvent) => void {
  const running = new Map<string, NodeId>();
  const listener = (event: SystemEvent): void => {
    const { kind, name, node } = event;
    if (name === REGISTRY_NAME) return;
    if (kind === "actor.started" && name !== undefined) running.set(name, node);
    if (kind === "actor.exited" && name !== undefined) running.delete(name);
    const fields = Object.entries(event.data).map(([key, value]) => [key, toJson(key, value)]);
    const data = { ...(name !== undefined && { actor: name }), ...Object.fromEntries(fields) };
    emit({ ...event, data });
    if (kind !== "node.down") return;
    for (const [name, home] of [...running]) {
      if (home === node) listener({ ...event, kind: "actor.exited", name });
    }
  };
  return listener;
}

/** Actors can emit any value, but a trace holds only JSON. */
function toJson(key: string, value: unknown): unknown {
  const { kind, error, cause } = Object(value) as Partial<Record<string, unknown>>;
  if (key === "reason" && typeof kind === "string") {
    const why = error ?? cause;
    return isError(why) ? `${kind as ExitReason["kind"]}: ${why.message}` : kind;
  }
  if (isError(value)) return value.message;
  try {
    JSON.stringify(value);
    return value;
  } catch {
    return formatTraceValue(value);
  }
}
