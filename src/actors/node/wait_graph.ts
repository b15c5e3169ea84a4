// Records which actors wait for which, at about one point in time.

import type { ActorId } from "../ids.ts";

interface Vertex {
  readonly id: ActorId;
  /** The vertices for which this one waits directly. */
  readonly awaited: Set<Vertex>;
  isListed: boolean;
  hasWaiters: boolean;
}

/** Lists each actor's waiters only once, however many searches pass through the actor. */
export class WaitGraph {
  readonly #listWaiters: (of: ActorId) => Promise<ActorId[]> | ActorId[];
  readonly #vertices = new Map<ActorId, Vertex>();
  #explored: Promise<unknown> = Promise.resolve();

  /** @param listWaiters returns the actors that wait directly for an actor, and never rejects */
  constructor(listWaiters: (of: ActorId) => Promise<ActorId[]> | ActorId[]) {
    this.#listWaiters = listWaiters;
  }

  /** Adds every actor that waits for `first`, directly or indirectly. */
  async explore(first: ActorId): Promise<void> {
    // An earlier search may still be listing the actors that this search skips.
    this.#explored = Promise.all([this.#explored, this.#visit(this.#getVertex(first))]);
    await this.#explored;
  }

  hasWaiters(of: ActorId): boolean {
    return this.#getVertex(of).hasWaiters;
  }

  /** Returns the actors through which `first` waits for `last`, including both, if it does. */
  findPath(first: ActorId, last: ActorId): ActorId[] | undefined {
    const paths = new Map([[this.#getVertex(first), [first]]]);
    for (const [{ awaited }, path] of paths) {
      for (const next of awaited) if (!paths.has(next)) paths.set(next, [...path, next.id]);
    }
    return paths.get(this.#getVertex(last));
  }

  async #visit(vertex: Vertex): Promise<void> {
    if (vertex.isListed) return;
    vertex.isListed = true;
    const listed = await this.#listWaiters(vertex.id);
    const waiters = new Set(listed.map((waiter) => this.#getVertex(waiter)));
    vertex.hasWaiters = waiters.size > 0;
    for (const { awaited } of waiters) awaited.add(vertex);
    await Promise.all([...waiters].map((waiter) => this.#visit(waiter)));
  }

  #getVertex(id: ActorId): Vertex {
    const vertex = this.#vertices.get(id) ??
      { id, awaited: new Set(), isListed: false, hasWaiters: false };
    this.#vertices.set(id, vertex);
    return vertex;
  }
}
