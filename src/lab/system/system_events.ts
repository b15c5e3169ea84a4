// Prepares the events of a user's system for listeners, triggers and the trace.

import type { ExitReason, NodeId, SystemEvent } from "../../actors/mod.ts";
import { REGISTRY_NAME } from "../../actors/registry/mod.ts";
import type { ActorSystem } from "../../actors/runtime/mod.ts";
import { formatTraceValue } from "../../simulation/trace/format_value.ts";
import { isError } from "../../actors/util/is_error.ts";
import { readMessage } from "./actor_errors.ts";

/**
 * Returns a listener that passes events on to `emit` with the actor's name in `data.actor`. The
 * exit of a thread also produces an `actor.exited` event for each named actor in that thread.
 *
 * @param describe formats the error with which an actor exited, for `data.error`
 */
export function nameEvents(
  emit: (event: SystemEvent) => void,
  describe: (error: Error) => string,
): (event: SystemEvent) => void {
  const running = new Map<string, NodeId>();
  const listener = (event: SystemEvent): void => {
    const { kind, name, node } = event;
    if (name === REGISTRY_NAME) return;
    if (kind === "actor.started" && name !== undefined) running.set(name, node);
    if (kind === "actor.exited" && name !== undefined) running.delete(name);
    const fields = Object.entries(event.data).map(([key, value]) => [key, toJson(key, value)]);
    const error = kind === "actor.exited" ? findError(event.data["reason"]) : undefined;
    if (error !== undefined) fields.push(["error", describe(error)]);
    emit(addActorName({ ...event, data: Object.fromEntries(fields) }));
    if (kind !== "node.down") return;
    for (const [name, home] of [...running]) {
      if (home === node) listener({ ...event, kind: "actor.exited", name });
    }
  };
  return listener;
}

/** Makes the listeners of `system` find the actor's name in `data.actor`, as triggers do. */
export function nameEventsForListeners(system: ActorSystem): void {
  type On = (kind: string, listener: (event: SystemEvent) => void, options?: object) => Disposable;
  const on = system.on.bind(system) as On;
  const onNamed: On = (kind, listener, options) =>
    // `on` reports a listener that is not a function.
    on(kind, typeof listener === "function" ? (e) => listener(addActorName(e)) : listener, options);
  Object.assign(system, { on: onNamed });
}

function addActorName(event: SystemEvent): SystemEvent {
  const { name, data } = event;
  return name === undefined ? event : { ...event, data: { actor: name, ...data } };
}

function findError(reason: unknown): Error | undefined {
  const { error, cause } = Object(reason) as Partial<Record<string, unknown>>;
  const why = error ?? cause;
  return isError(why) ? why : undefined;
}

/** Actors can emit any value, but a trace holds only JSON. */
function toJson(key: string, value: unknown): unknown {
  const { kind } = Object(value) as Partial<Record<string, unknown>>;
  if (key === "reason" && typeof kind === "string") {
    const why = findError(value);
    return why ? `${kind as ExitReason["kind"]}: ${readMessage(why)}` : kind;
  }
  if (isError(value)) return readMessage(value);
  try {
    JSON.stringify(value);
    return value;
  } catch {
    return formatTraceValue(value);
  }
}
