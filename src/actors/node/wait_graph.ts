// Records which actors wait for which, at about one point in time.

import type { ActorId } from "../ids.ts";

/** An actor that waits for a call. */
export interface Waiter {
  readonly id: ActorId;
  /** False if the actor's mailbox keeps running, so that only its unfinished methods may wait. */
  readonly isBlocked: boolean;
}

interface Vertex extends Waiter {
  /** The vertices for which this one waits directly. */
  readonly awaited: Set<Vertex>;
  isListed: boolean;
  hasWaiters: boolean;
}

/** Lists each actor's waiters only once, however many searches pass through the actor. */
export class WaitGraph {
  readonly #listWaiters: (of: Waiter) => Promise<Waiter[]> | Waiter[];
  readonly #vertices = new Map<string, Vertex>();
  #explored: Promise<unknown> = Promise.resolve();

  /** @param listWaiters returns the actors that wait directly for an actor, and never rejects */
  constructor(listWaiters: (of: Waiter) => Promise<Waiter[]> | Waiter[]) {
    this.#listWaiters = listWaiters;
  }

  /** Adds every actor that waits for `first`, directly or indirectly. */
  async explore(first: Waiter): Promise<void> {
    // An earlier search may still be listing the actors that this search skips.
    this.#explored = Promise.all([this.#explored, this.#visit(this.#getVertex(first))]);
    await this.#explored;
  }

  hasWaiters(of: Waiter): boolean {
    return this.#getVertex(of).hasWaiters;
  }

  /** Returns the actors through which `id` waits for `last`, including both, if it does. */
  findPath(id: ActorId, last: Waiter): ActorId[] | undefined {
    const starts = [true, false].map((isBlocked) => this.#getVertex({ id, isBlocked }));
    const paths = new Map(starts.map((start) => [start, [id]]));
    for (const [{ awaited }, path] of paths) {
      for (const next of awaited) if (!paths.has(next)) paths.set(next, [...path, next.id]);
    }
    return paths.get(this.#getVertex(last));
  }

  async #visit(vertex: Vertex): Promise<void> {
    if (vertex.isListed) return;
    vertex.isListed = true;
    const { id, isBlocked } = vertex;
    const listed = await this.#listWaiters({ id, isBlocked });
    const waiters = new Set(listed.map((waiter) => this.#getVertex(waiter)));
    vertex.hasWaiters = waiters.size > 0;
    for (const { awaited } of waiters) awaited.add(vertex);
    await Promise.all([...waiters].map((waiter) => this.#visit(waiter)));
  }

  #getVertex({ id, isBlocked }: Waiter): Vertex {
    const key = `${id} ${isBlocked}`;
    const vertex = this.#vertices.get(key) ??
      { id, isBlocked, awaited: new Set(), isListed: false, hasWaiters: false };
    this.#vertices.set(key, vertex);
    return vertex;
  }
}
