// Tracks kills that have not taken effect yet: terminated threads that keep running, and killed
// actors whose threads are blocked.

import type { Clock, NodeId } from "../../../mod.ts";
import { TooManyZombiesError } from "../errors.ts";
import type { OwnedThread } from "./owned_thread.ts";

/**
 * How long a terminated thread may keep running before it counts as a zombie. On Deno, termination
 * takes up to 2.2 s if all cores are busy.
 */
const ZOMBIE_TIMEOUT_MS = 3_000;

interface TerminationEvents {
  /** Called when a terminated thread is still running after the timeout, and becomes a zombie. */
  stuck(node: NodeId, sinceMs: number): void;
  /** Called when a zombie thread finally stops. */
  gone(node: NodeId, afterMs: number): void;
}

/** A terminated thread that is still running. */
interface TerminatingThread {
  readonly thread: OwnedThread;
  readonly endedAt: number;
  readonly settled: Promise<void>;
  zombie: boolean;
}

/**
 * Tracks terminated threads until they stop running. Threads that do not stop in time are zombies,
 * and their number is limited.
 */
export class TerminatingThreads {
  readonly #clock: Clock;
  readonly #maxZombies: number;
  readonly #events: TerminationEvents;
  readonly #dead = new Set<TerminatingThread>();

  constructor(clock: Clock, maxZombies: number, events: TerminationEvents) {
    this.#clock = clock;
    this.#maxZombies = maxZombies;
    this.#events = events;
  }

  add(thread: OwnedThread): void {
    const endedAt = this.#clock.now();
    const since = (): number => this.#clock.now() - endedAt;
    const { promise: settled, resolve: settle } = Promise.withResolvers<void>();
    const dead: TerminatingThread = { thread, endedAt, settled, zombie: false };
    this.#dead.add(dead);
    const timer = this.#clock.setTimeout(() => {
      dead.zombie = true;
      this.#events.stuck(thread.node, since());
      settle();
    }, ZOMBIE_TIMEOUT_MS);
    void thread.gone.then(() => {
      timer[Symbol.dispose]();
      this.#dead.delete(dead);
      if (dead.zombie) this.#events.gone(thread.node, since());
      settle();
    });
  }

  get threads(): readonly OwnedThread[] {
    return [...this.#dead].map(({ thread }) => thread);
  }

  get zombies(): readonly { readonly thread: OwnedThread; readonly endedAt: number }[] {
    return [...this.#dead].filter(({ zombie }) => zombie);
  }

  /** @throws TooManyZombiesError if the zombie limit forbids starting another thread */
  checkZombieLimit(): void {
    const { zombies } = this;
    if (zombies.length < this.#maxZombies) return;
    throw new TooManyZombiesError(zombies.map(({ thread }) => thread.node), this.#maxZombies);
  }

  /** Used at shutdown, when the teardown of these threads can no longer slow down others. */
  terminateRetiredNow(): void {
    for (const { thread } of this.#dead) if (!thread.isDismissed) thread.terminate();
  }

  /** Resolves when every tracked thread has either stopped or become a zombie. */
  async settled(): Promise<void> {
    await Promise.all([...this.#dead].map((dead) => dead.settled));
  }
}

/** How long a shared thread may take to kill one of its actors. */
export const KILL_TIMEOUT_MS = 5_000;

interface PendingKill {
  readonly at: number;
  /** The thread's heartbeat count at the time of the oldest pending request. */
  readonly beats: number;
}

/**
 * Tracks requests to kill an actor that shares its thread with other actors. If that thread is
 * blocked, it never handles the request. This class detects that case, so that the whole thread can
 * be terminated instead.
 */
export class PendingKills {
  readonly #sent = new Map<NodeId, PendingKill>();

  /** @param beats the thread's current heartbeat count */
  add(node: NodeId, beats: number, now: number): void {
    const before = this.#sent.get(node);
    if (before === undefined || wasHandled(before, beats)) this.#sent.set(node, { at: now, beats });
  }

  /**
   * Returns the threads that were asked to kill an actor and have not done so in time. Stops
   * tracking threads that have exited, or whose heartbeats show that they have handled the request.
   *
   * @param beatsOf returns a thread's heartbeat count, or `undefined` if the thread has exited
   */
  findOverdue(now: number, beatsOf: (node: NodeId) => number | undefined): NodeId[] {
    const late: NodeId[] = [];
    for (const [node, sent] of this.#sent) {
      const beats = beatsOf(node);
      if (beats === undefined || wasHandled(sent, beats)) this.#sent.delete(node);
      else if (now - sent.at >= KILL_TIMEOUT_MS) late.push(node);
    }
    return late;
  }
}

/** Needs two heartbeats, because the first may have been sent before the request arrived. */
function wasHandled(request: PendingKill, currentBeatCount: number): boolean {
  return currentBeatCount > request.beats + 1;
}
