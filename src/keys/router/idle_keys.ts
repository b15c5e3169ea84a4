// The keys of a router whose actors are idle, in the order in which those actors stop.

import { LinkedQueue, type QueueEntry } from "../../actors/util/linked_queue.ts";

/**
 * The number of actors that may decline to stop because of a timer before one of them must stop.
 * Each refusal can take a round trip to another thread, while a caller waits for room.
 */
const MAX_REFUSALS = 100;

/** The fields of a `KeyedActor` that decide its position. */
interface IdleKey<Key> {
  idleEntry: QueueEntry<Key> | undefined;
  readonly idleSince: number;
  readonly hasTimer: boolean;
}

export class IdleKeys<Key extends IdleKey<Key>> {
  /** Least recently used first. */
  readonly #ordinary = new LinkedQueue<Key>();
  /** The keys that have declined to stop because of a timer, in the order of their refusals. */
  readonly #withTimers = new LinkedQueue<Key>();
  readonly #hasTimer = new Set<Key>();
  #refusals = 0;

  get size(): number {
    return this.#ordinary.size + this.#withTimers.size;
  }

  /** The key that has been idle for the longest time. */
  get oldest(): Key | undefined {
    const ordinary = this.#ordinary.first?.item;
    const withTimer = this.#withTimers.first?.item;
    const isOlder = withTimer && withTimer.idleSince <= (ordinary?.idleSince ?? Infinity);
    return isOlder ? withTimer : ordinary;
  }

  /** The key that makes room under `maxActive`. */
  get surplus(): Key | undefined {
    const ordinary = this.#ordinary.first?.item;
    const withTimer = this.#withTimers.first?.item;
    return this.#refusals < MAX_REFUSALS ? ordinary ?? withTimer : withTimer ?? ordinary;
  }

  addUsed(actor: Key): void {
    actor.idleEntry = this.#ordinary.push(actor);
  }

  /** Adds an actor that has declined to stop when it was the oldest. It keeps that position. */
  addUnused(actor: Key): void {
    if (!actor.hasTimer) {
      actor.idleEntry = this.#ordinary.unshift(actor);
      return;
    }
    actor.idleEntry = this.#withTimers.push(actor);
    this.#hasTimer.add(actor);
    this.#refusals++;
  }

  remove(actor: Key): void {
    if (actor.idleEntry === undefined) return;
    const hasTimer = this.#hasTimer.size > 0 && this.#hasTimer.delete(actor);
    (hasTimer ? this.#withTimers : this.#ordinary).remove(actor.idleEntry);
    actor.idleEntry = undefined;
  }

  /** Records that an actor has agreed to stop. */
  noteStop(): void {
    this.#refusals = 0;
  }
}
