// Limits the start that a supervisor's stop waits for, because the other children stop only later.

import { type ActorId, nodeOf } from "../ids.ts";
import { SHUTDOWN_GRACE_MS } from "../node/backlogs.ts";
import type { ContextInternals } from "../node/context_impl.ts";
import { type CompleteSpec, toShutdownMs } from "./spec.ts";

/**
 * Once a supervisor has to stop, gives each start the time that its child would get for a stop.
 * A start is not cancelled at once, because a short restart must still handle the waiting tells.
 */
export class StartLimit {
  readonly #supervisor: ContextInternals;
  readonly #isRunning: (child: ActorId) => boolean;
  /** The actors that the function which lists the children has spawned. */
  readonly #helpers: readonly ActorId[];
  /** Shared by all starts until one is cancelled. A supervisor starts one child at a time. */
  #cancel: AbortController | undefined;
  #starting: CompleteSpec | undefined;
  #timers: Disposable[] = [];
  #isEnforced = false;

  constructor(supervisor: ContextInternals, isRunning: (child: ActorId) => boolean) {
    this.#supervisor = supervisor;
    this.#isRunning = isRunning;
    this.#helpers = [...supervisor.cell.children ?? []];
  }

  /** Returns the signal that cancels this start. Call {@linkcode end} when the start has settled. */
  begin(spec: CompleteSpec): AbortSignal {
    this.#starting = spec;
    if (this.#isEnforced) this.#startTimers(spec);
    return (this.#cancel ??= new AbortController()).signal;
  }

  end(): void {
    this.#starting = undefined;
    for (const timer of this.#timers.splice(0)) timer[Symbol.dispose]();
  }

  /** Limits the start that is under way, and all later ones. */
  enforce(): void {
    if (this.#isEnforced) return;
    this.#isEnforced = true;
    if (this.#starting !== undefined) this.#startTimers(this.#starting);
  }

  #startTimers({ type, shutdown }: CompleteSpec): void {
    this.#passOn(false);
    const { backlogs } = this.#supervisor.node.termination;
    this.#after(toShutdownMs(shutdown), () => {
      // A shutdown also waits for queued tells, and only the child's thread knows whether it has any.
      const mayOweTells = backlogs.hasBegun && type === "worker" && shutdown !== "brutal_kill";
      if (!mayOweTells || !this.#passOn(true)) this.#abort();
    });
    // The rest of a shutdown's timeout is reserved for cleanups.
    this.#after(backlogs.leftMs, () => {
      // Cancelling a supervisor would keep it from stopping the children that it has started.
      if (type === "worker" || !this.#passOn(true)) this.#abort();
    });
  }

  #after(ms: number, expire: () => void): void {
    const { deadlines } = this.#supervisor.node.base;
    if (ms < Infinity) this.#timers.push(deadlines.setTimeout(expire, ms));
  }

  /** Returns undefined while the child's thread is starting or loading its module. */
  #findStartingActor(): ActorId | undefined {
    const newest = [...this.#supervisor.cell.children ?? []].at(-1);
    if (newest === undefined || this.#helpers.includes(newest)) return undefined;
    return this.#isRunning(newest) ? undefined : newest;
  }

  /** Calls `limitStarts()` in the starting child's thread. Returns false if it has no actor yet. */
  #passOn(isDue: boolean): boolean {
    const to = this.#findStartingActor();
    if (to === undefined) return false;
    this.#supervisor.node.base.post(nodeOf(to), { kind: "limit_starts", to, isDue });
    return true;
  }

  #abort(): void {
    const { termination } = this.#supervisor.node;
    const actor = this.#findStartingActor();
    // Unlike the signal, a stop lets the actor's thread hand back the tells that it has received.
    if (actor !== undefined) return void termination.stop(actor, { timeout: SHUTDOWN_GRACE_MS });
    this.#cancel?.abort(new Error("its supervisor had to stop"));
    this.#cancel = undefined;
  }
}
