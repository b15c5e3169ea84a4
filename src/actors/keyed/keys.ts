// The conventions by which a name such as `cart/ada` addresses one key of a `keyed()` child.

import type { ActorId } from "../ids.ts";
import type { StateHome } from "../state/protocol.ts";

/** The spawn option with which a router starts the actor of a key. */
export interface KeyedSpawnOptions {
  /** The name of the `keyed()` child. The actor's own name is then not registered. */
  readonly keyed?: string;
  /** Set if the `keyed()` child has a storage. */
  readonly home?: StateHome | undefined;
}

/** The field of a name's metadata that marks the name's owner as the router of a `keyed()` child. */
export const ROUTER_META = "troupe.keyed";

/** The field of a request's `meta` that carries the key to the router. */
export const KEY_META = "troupe.key";

/** The `from` field of a tell that a router forwards as an ask, to learn when it was handled. */
export const FORWARDED_TELL = "nowhere/tell" as ActorId;

/** The router's method that returns the ID of the running actor of a key. */
export const FIND_KEY_METHOD = "troupe.find";

/** Returns the part of `name` before its first slash, or undefined if it has no slash. */
export function prefixOf(name: string): string | undefined {
  const slash = name.indexOf("/");
  return slash < 0 ? undefined : name.slice(0, slash);
}

/** Returns the part of `name` after its first slash. */
export function keyOf(name: string): string {
  return name.slice(name.indexOf("/") + 1);
}
