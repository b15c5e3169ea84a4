// Names and spawns the actor of one key.

import type { ActorId } from "../../actors/mod.ts";
import type { Spawning } from "../../actors/node/spawning.ts";
import type { KeyOwner } from "./key_owner.ts";
import type { KeyedActor } from "./keyed_actor.ts";

/** Returns the name of a key's actor in events and logs. Keys are often user input. */
export function keyLabel(name: string, key: string): string {
  return `${name}/${key.replace(/\p{Cc}/gu, encodeURIComponent)}`;
}

/** Stands for the starting actor in a call chain, because its ID is not known yet. */
export function startLinkOf(label: string): ActorId {
  return `the start of ${label}` as ActorId;
}

/** @param callers the call chain that waits for the start */
export function spawnKey(
  { inside: { cell, node }, settings, graceMs }: KeyOwner,
  { key, cohort: { lease, signal } }: KeyedActor,
  callers: readonly ActorId[] = [],
): ReturnType<Spawning["spawnMonitored"]> {
  const { name, start, options, args, capacity, handlerTimeout, keeper } = settings;
  const label = keyLabel(name, key);
  // The spreads are last, because V8 is slow to add fields after a spread.
  const all = {
    name: label,
    keyed: name,
    home: keeper && { keeper, key, graceMs },
    route: { key },
    handlerTimeoutMs: handlerTimeout,
    chain: [...callers, startLinkOf(label)],
    signal,
    ...options,
    ...(capacity !== Infinity && { mailbox: { capacity } }),
    ...(lease && { lease, isInstance: true }),
  };
  return node.spawning.spawnMonitored(cell, start, args(key) as never, all);
}
