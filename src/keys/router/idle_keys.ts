// The keys of a router whose actors are idle, in the order in which those actors stop.

import type { KeyReport } from "../../actors/key_protocol/routing.ts";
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
  readonly latestReport: KeyReport | undefined;
}

export class IdleKeys<Key extends IdleKey<Key>> {
  /** Least recently used first. */
  readonly #ordinary = new LinkedQueue<Key>();
  /** The keys that have declined to stop because of a timer, in the order of their refusals. */
  readonly #withTimers = new LinkedQueue<Key>();
  /** The keys whose idle time has expired, and which wait for the timers of their calls. */
  readonly #postponed = new LinkedQueue<Key>();
  /** The queue of each key that is not ordinary. */
  readonly #queues = new Map<Key, LinkedQueue<Key>>();
  #refusals = 0;

  get size(): number {
    return this.#ordinary.size + this.#withTimers.size + this.#postponed.size;
  }

  /** The key that has been idle for the longest time, and has not postponed its stop. */
  get oldest(): Key | undefined {
    const ordinary = this.#ordinary.first?.item;
    const withTimer = this.#withTimers.first?.item;
    const isOlder = withTimer && withTimer.idleSince <= (ordinary?.idleSince ?? Infinity);
    return isOlder ? withTimer : ordinary;
  }

  /** The key that makes room under `maxActive`. */
  get surplus(): Key | undefined {
    const ordinary = this.#ordinary.first?.item;
    const withTimer = (this.#postponed.first ?? this.#withTimers.first)?.item;
    return this.#refusals < MAX_REFUSALS ? ordinary ?? withTimer : withTimer ?? ordinary;
  }

  addUsed(actor: Key): void {
    actor.idleEntry = this.#ordinary.push(actor);
  }

  /** Adds an actor that has declined to stop when it was the oldest. It keeps that position. */
  addUnused(actor: Key): void {
    const { latestReport } = actor;
    if (latestReport !== "timer" && latestReport !== "postponed") {
      actor.idleEntry = this.#ordinary.unshift(actor);
      return;
    }
    const queue = latestReport === "timer" ? this.#withTimers : this.#postponed;
    actor.idleEntry = queue.push(actor);
    this.#queues.set(actor, queue);
    if (latestReport === "timer") this.#refusals++;
  }

  remove(actor: Key): void {
    if (actor.idleEntry === undefined) return;
    const queue = this.#queues.size > 0 ? this.#queues.get(actor) : undefined;
    if (queue !== undefined) this.#queues.delete(actor);
    (queue ?? this.#ordinary).remove(actor.idleEntry);
    actor.idleEntry = undefined;
  }

  /** Records that an actor has agreed to stop. */
  noteStop(): void {
    this.#refusals = 0;
  }
}
