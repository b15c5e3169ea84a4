// Records which actors wait for which, at about one point in time.

import type { ActorId } from "../ids.ts";

/** The waits that involve one actor. Only the actor's own thread knows them. */
export interface Waits {
  readonly name?: string | undefined;
  /** The actors that have asked this actor while their mailbox is blocked. */
  readonly callers: readonly ActorId[];
  /** What waits for this actor's start or exit: its parent, or the placeholder ID of its name. */
  readonly owner?: ActorId | undefined;
  /** The names or IDs of the actors that this actor's `init` has asked without waiting. */
  readonly unawaited?: readonly string[];
  /** Whether any ask is queued in this actor's mailbox. */
  readonly hasQueue?: boolean;
}

export const NO_WAITS: Waits = { callers: [] };

interface Vertex {
  readonly id: ActorId;
  /** The vertices for which this one waits directly. */
  readonly awaited: Set<Vertex>;
  isListed: boolean;
  waits: Waits;
}

/** Lists each actor's waiters only once, however many searches pass through the actor. */
export class WaitGraph {
  readonly #listWaits: (of: ActorId) => Promise<Waits> | Waits;
  readonly #vertices = new Map<ActorId, Vertex>();
  #explored: Promise<unknown> = Promise.resolve();

  /** @param listWaits must not reject */
  constructor(listWaits: (of: ActorId) => Promise<Waits> | Waits) {
    this.#listWaits = listWaits;
  }

  /** Adds every actor that waits for `first`, directly or indirectly. */
  async explore(first: ActorId): Promise<void> {
    // An earlier search may still be listing the actors that this search skips.
    this.#explored = Promise.all([this.#explored, this.#visit(this.#getVertex(first))]);
    await this.#explored;
  }

  waitsOf(id: ActorId): Waits {
    return this.#getVertex(id).waits;
  }

  /** Returns the actors through which `first` waits for `last`, including both, if it does. */
  findPath(first: ActorId, last: ActorId): ActorId[] | undefined {
    const paths = new Map([[this.#getVertex(first), [first]]]);
    for (const [{ awaited, waits }, path] of paths) {
      for (const next of awaited) {
        if (paths.has(next) || waits.unawaited?.includes(next.waits.name ?? next.id)) continue;
        paths.set(next, [...path, next.id]);
      }
    }
    return paths.get(this.#getVertex(last));
  }

  async #visit(vertex: Vertex): Promise<void> {
    if (vertex.isListed) return;
    vertex.isListed = true;
    vertex.waits = await this.#listWaits(vertex.id);
    const { callers, owner } = vertex.waits;
    const listed = owner === undefined ? callers : [...callers, owner];
    const waiters = new Set(listed.map((waiter) => this.#getVertex(waiter)));
    for (const { awaited } of waiters) awaited.add(vertex);
    await Promise.all([...waiters].map((waiter) => this.#visit(waiter)));
  }

  #getVertex(id: ActorId): Vertex {
    const vertex = this.#vertices.get(id) ??
      { id, awaited: new Set(), isListed: false, waits: NO_WAITS };
    this.#vertices.set(id, vertex);
    return vertex;
  }
}
