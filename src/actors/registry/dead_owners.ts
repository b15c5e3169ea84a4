// The exited actors and nodes whose late requests the registry ignores.

import { type ActorId, type NodeId, nodeOf } from "../mod.ts";

/**
 * The number of exited threads that the registry remembers in order to ignore their late requests.
 * Requests from threads that exited even earlier have long since arrived.
 */
const MAX_DEAD_NODES = 10_000;

/**
 * Tracks exited actors and nodes, so that the registry can ignore their late name registrations and
 * group joins.
 *
 * A request can be late in two ways. It can arrive after the notification that its thread has
 * exited. It can also wait in the queue during the registry's startup, while exit notifications are
 * handled immediately.
 */
export class DeadOwners {
  readonly #nodes = new Set<NodeId>();
  readonly #actors = new Set<ActorId>();

  /** Returns whether the actor `id` or its node is known to have exited. */
  has(id: ActorId): boolean {
    return this.#actors.has(id) || this.#nodes.has(nodeOf(id));
  }

  addNode(node: NodeId): void {
    this.#nodes.add(node);
    if (this.#nodes.size <= MAX_DEAD_NODES) return;
    this.#nodes.delete(this.#nodes.values().next().value!);
  }

  addActor(id: ActorId): void {
    this.#actors.add(id);
  }

  /**
   * Clears the set of exited actors. The set is needed only during the registry's startup, while
   * registrations are queued. Afterwards, the registry always handles an actor's registrations
   * before that actor's exit.
   */
  forgetActors(): void {
    this.#actors.clear();
  }
}
