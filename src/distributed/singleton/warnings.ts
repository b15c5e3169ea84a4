// The warnings of a singleton, which are emitted as events and printed to stderr.

import type { ActorContext } from "../../actors/mod.ts";

/** How long a singleton is without a leader before a machine warns. */
const NO_LEADER_WARNING_MS = 10_000;

/** Emits `singleton.warning`. `machine` is the machine that the problem concerns, if there is one. */
export function emitWarning(
  ctx: ActorContext,
  singleton: string,
  machine: string | undefined,
  problem: string,
): void {
  const message = `Singleton "${singleton}"${machine ? ` on ${machine}` : ""}: ${problem}`;
  ctx.emit("singleton.warning", { singleton, ...(machine && { voter: machine }), message });
}

/** Measures the time without a leader, and decides when to warn. */
export class LeaderlessTimer {
  #elapsedMs = 0;
  #hasWarned = false;

  get elapsedMs(): number {
    return this.#elapsedMs;
  }

  /** The beginning of the warning. */
  get summary(): string {
    return `no leader for ${Math.floor(this.#elapsedMs / 1_000)} s`;
  }

  /** Starts a new period, because there is a leader or the circumstances have changed. */
  reset(): void {
    this.#elapsedMs = 0;
    this.#hasWarned = false;
  }

  /**
   * Adds `ms` without a leader. Returns the result of `explain` once in each period, when the
   * period is long enough for a warning and `explain` knows a cause.
   */
  advance(ms: number, explain: () => string | undefined): string | undefined {
    this.#elapsedMs += ms;
    if (this.#hasWarned || this.#elapsedMs < NO_LEADER_WARNING_MS) return undefined;
    const cause = explain();
    this.#hasWarned = cause !== undefined;
    return cause;
  }
}
