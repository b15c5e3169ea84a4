// The router of a `keyed()` child. It receives the messages for all keys, and decides when the
// actor of a key starts and stops.

import { type ContextInternals, internalsOf } from "../cell/context_impl.ts";
import type { Request } from "../cell/request.ts";
import { FIND_KEY_METHOD, KEY_META } from "./keys.ts";
import { type ActorContext, type ActorId, type ExitReason, refuse } from "../mod.ts";
import type { Forward } from "../proxy.ts";
import { LinkedQueue } from "../util/linked_queue.ts";
import { MaxActiveError } from "../supervision/errors.ts";
import type { KeyedSettings } from "./keyed.ts";
import { KeyedActor, type KeyOwner } from "./keyed_actor.ts";

/**
 * The number of actors that stop concurrently after an idle timeout or at shutdown. Each actor's
 * `shutdown` limit would otherwise expire while it waits for the CPU, the disk or a database.
 */
const MAX_CONCURRENT_STOPS = 1_000;

/** Raises that number for each actor that is killed, so that hanging cleanups do not add up. */
const EXTRA_STOPS_PER_KILL = 10;

/** The `init` function of a router. */
export async function startRouter(ctx: ActorContext, settings: KeyedSettings): Promise<Forward> {
  const router = new Router(ctx, settings);
  ctx.onTerminate(() => router.close());
  // This lookup makes the router's thread recognize the name, so that a burst of first calls does
  // not look up every key.
  await router.inside.node.names.resolve(settings.name);
  return (request, args) => router.route(request, args);
}

class Router implements KeyOwner {
  readonly ctx: ActorContext;
  readonly inside: ContextInternals;
  readonly settings: KeyedSettings;
  readonly #keys = new Map<string, KeyedActor>();
  /** The keys whose actors are idle, least recently used first. */
  readonly #idle = new LinkedQueue<KeyedActor>();
  /** The keys whose actors start as soon as fewer than `maxActive` actors exist. */
  readonly #waiting = new LinkedQueue<KeyedActor>();
  /** The keys whose actors are stopping and need no successor. Other keys may take their places. */
  readonly #leaving = new Set<KeyedActor>();
  /** The keys whose actors count toward `#stopLimit`. */
  readonly #stopping = new Set<KeyedActor>();
  #stopLimit = MAX_CONCURRENT_STOPS;
  /** The keys that `close()` has not reached yet. */
  #unclosed: Iterator<KeyedActor, undefined> | undefined;
  #idleTimer: Disposable | undefined;
  #onEmpty: (() => void) | undefined;

  constructor(ctx: ActorContext, settings: KeyedSettings) {
    this.ctx = ctx;
    this.inside = internalsOf(ctx);
    this.settings = settings;
  }

  get isClosing(): boolean {
    const { cell } = this.inside;
    return cell.isStopped || cell.lifetime.aborted;
  }

  route(request: Request, args: unknown[]): unknown {
    const key = request.meta[KEY_META];
    if (key === undefined) return this.#administer(request.method, args[0]);
    const known = this.#keys.get(key);
    if (known === undefined || known.isLeaving) this.#makeRoom();
    if (known !== undefined) return known.accept(request, args);
    const added = new KeyedActor(this, key);
    this.#keys.set(key, added);
    const reply = added.accept(request, args);
    this.vacated(added);
    return reply;
  }

  /** Serves `registry.whereis()`, `system.inspect()` and `system.faults`. */
  #administer(method: string, subject: unknown): unknown {
    switch (method) {
      case FIND_KEY_METHOD:
        return this.#keys.get(subject as string)?.running;
      case "whichChildren":
        // `inspect()` lists the actors anyway, and keys have no restart counts to add.
        return [];
      case "holdRestart":
        return this.#holdRestart(subject as ActorId);
      case "releaseRestart":
        return this.#keys.get(subject as string)?.release();
    }
    const { name } = this.settings;
    refuse(`Call to "${method}" has no key. Use registry.via("${name}/" + key)`);
  }

  #holdRestart(id: ActorId): string | undefined {
    for (const actor of this.#keys.values()) {
      if (actor.running !== id) continue;
      actor.hold();
      return actor.key;
    }
  }

  /** @throws MaxActiveError if the limit is reached and no actor is idle */
  #makeRoom(): void {
    const { name, maxActive } = this.settings;
    if (this.#keys.size - this.#leaving.size < maxActive) return;
    const oldest = this.#idle.first?.item;
    if (oldest === undefined) throw new MaxActiveError(name, maxActive);
    oldest.stop();
  }

  changed(actor: KeyedActor): void {
    if (actor.isLeaving) this.#leaving.add(actor);
    else if (this.#leaving.size > 0) this.#leaving.delete(actor);
    if (actor.isIdle === (actor.idleEntry !== undefined)) return;
    if (actor.idleEntry !== undefined) {
      this.#idle.remove(actor.idleEntry);
      actor.idleEntry = undefined;
      return;
    }
    actor.idleEntry = this.#idle.push(actor);
    actor.idleSince = this.ctx.clock.now();
    // Older idle keys expire first, and `#stopNext()` sets the timer for each next key.
    if (this.#idle.size === 1) this.#checkIdleAfter(this.settings.idleTimeout);
  }

  exited(actor: KeyedActor, reason: ExitReason): void {
    if (!this.#stopping.delete(actor)) return;
    if (reason.kind === "killed") this.#stopLimit += EXTRA_STOPS_PER_KILL;
    this.#stopNext();
    if (this.#stopping.size === 0) this.#stopLimit = MAX_CONCURRENT_STOPS;
  }

  vacated(actor: KeyedActor): void {
    this.changed(actor);
    if (actor.isNeeded) this.#waiting.push(actor);
    else this.#keys.delete(actor.key);
    while (this.#keys.size - this.#waiting.size < this.settings.maxActive) {
      const next = this.#waiting.shift();
      if (next === undefined) break;
      if (!next.isNeeded) this.#keys.delete(next.key);
      else this.#detached(() => void next.run());
    }
    if (this.#keys.size === 0) this.#onEmpty?.();
  }

  /** Calls `fn` outside the current request's async context, which actors and timers outlive. */
  #detached<T>(fn: () => T): T {
    return this.inside.node.base.contexts.empty().runInAsyncScope(fn);
  }

  #checkIdleAfter(ms: number): void {
    if (ms === Infinity || this.#idleTimer !== undefined || this.isClosing) return;
    this.#idleTimer = this.#detached(() =>
      this.ctx.after(ms, () => {
        this.#idleTimer = undefined;
        this.#stopNext();
      })
    );
  }

  /** Stops the actors that are due, as far as `#stopLimit` allows. */
  #stopNext(): void {
    while (this.#stopping.size < this.#stopLimit) {
      const next = this.#unclosed === undefined ? this.#findExpired() : this.#unclosed.next().value;
      if (next === undefined) return;
      if (next.running !== undefined) this.#stopping.add(next);
      next.stop();
    }
  }

  /** Returns a key whose idle timeout has expired, or else sets the timer for the next one. */
  #findExpired(): KeyedActor | undefined {
    const oldest = this.#idle.first?.item;
    if (oldest === undefined) return undefined;
    const left = oldest.idleSince + this.settings.idleTimeout - this.ctx.clock.now();
    if (left <= 0) return oldest;
    this.#checkIdleAfter(left);
  }

  /** Stops all actors, and resolves when they have exited. */
  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#onEmpty = resolve;
      if (this.#keys.size === 0) resolve();
      for (const actor of this.#keys.values()) actor.release();
      this.#unclosed = this.#keys.values();
      this.#stopNext();
    });
  }
}
