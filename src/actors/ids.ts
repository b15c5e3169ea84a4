// Node IDs and actor IDs, and their formatting for errors and logs.

/** The ID of a real or simulated thread, such as `main` or `t1`. A system never reuses an ID. */
export type NodeId = string & { readonly __node: unique symbol };

/**
 * The ID of an actor, in the form `<node>/<number>`. A system never reuses an ID, so a restarted
 * actor has a new ID.
 */
export type ActorId = string & { readonly __actor: unique symbol };

/**
 * A fake node ID for placeholder actor IDs. Errors and events use such a placeholder if no actor is
 * registered under a name.
 */
export const NOWHERE: NodeId = "nowhere" as NodeId;

/** Reserved on every node for its kernel, the internal actor that manages the node. */
const KERNEL_NUMBER = 0;

/** Builds an actor ID from a node ID and the actor's number on that node. */
export function actorId(node: NodeId, number: number): ActorId {
  return `${node}/${number}` as ActorId;
}

/** Returns the ID of the internal actor that manages `node`. */
export function kernelId(node: NodeId): ActorId {
  return actorId(node, KERNEL_NUMBER);
}

/** Returns whether the actor `id` runs on `node`. Unlike `nodeOf()`, this creates no string. */
export function isOn(id: ActorId, node: NodeId): boolean {
  const { length } = node;
  if (id.charCodeAt(length) !== 0x2f) return false;
  for (let i = 0; i < length; i++) if (id.charCodeAt(i) !== node.charCodeAt(i)) return false;
  return true;
}

/** The latest result of `nodeOf()`. A new string would have to be hashed again for each message. */
const latest = { id: "", node: "" as NodeId };

/** Returns the ID of the thread in which an actor runs. */
export function nodeOf(id: ActorId): NodeId {
  if (id !== latest.id) {
    latest.node = id.slice(0, id.indexOf("/")) as NodeId;
    latest.id = id;
  }
  return latest.node;
}

/**
 * Formats an actor ID for display. If the ID is a placeholder for a name that no actor has
 * registered, returns that name.
 */
export function nameOf(id: ActorId): string {
  return nodeOf(id) === NOWHERE ? id.slice(NOWHERE.length + 1) : id;
}

/**
 * Formats an actor's name and ID as they appear in errors and logs, such as `counter (t2/1)`. For
 * an unnamed actor, returns only the ID.
 */
export function labelOf(id: ActorId, name: string | undefined): string {
  return name === undefined || nodeOf(id) === NOWHERE ? nameOf(id) : `${name} (${id})`;
}

/** Returns whether `label` is the result of {@linkcode labelOf} for an actor with the `name`. */
export function isLabelOf(label: string, name: string): boolean {
  return label.slice(0, label.lastIndexOf(" (")) === name && label.endsWith(")");
}

/** The node ID of the main thread. */
export const MAIN = "main" as NodeId;
