// Detects that a singleton's instance hangs.

import { HEALTH_CHECK } from "../../actors/lease.ts";
import type { AnyRef } from "../../actors/mod.ts";
import type { InstanceLimits } from "./spec.ts";

/** The interval at which {@linkcode InstanceWatchdog.check} must be called. */
export const CHECK_INTERVAL_MS = 250;

/** The reply is how long the actor's current handler has been running, in milliseconds. */
export type HealthProtocol = { [HEALTH_CHECK](): number };

/**
 * Detects a blocked thread or an overlong handler by sending periodic health checks to an actor.
 */
export class InstanceWatchdog {
  readonly #limits: InstanceLimits;
  #watched: { readonly id: string; silentMs: number; busyMs: number } | undefined;

  constructor(limits: InstanceLimits) {
    this.#limits = limits;
  }

  /**
   * Sends a health check to `target`. Returns a description of the problem if `target` hangs, and
   * otherwise undefined. The time without a reply is measured by counting calls of this method and
   * not with a clock, so a pause of the whole process does not count as a hang.
   */
  check(target: AnyRef): string | undefined {
    if (this.#watched?.id !== target.id) this.#watched = { id: target.id, silentMs: 0, busyMs: 0 };
    const watched = this.#watched;
    const { blockedTimeout, handlerTimeout } = this.#limits;
    const { silentMs, busyMs } = watched;
    watched.silentMs += CHECK_INTERVAL_MS;
    this.#ask(target, watched);
    if (silentMs > blockedTimeout) {
      return `its thread was blocked for more than ${blockedTimeout} ms. ` +
        "Move long computations to a pool, or raise blockedTimeout";
    }
    if (busyMs > handlerTimeout) {
      return `a method or callback ran for more than ${handlerTimeout} ms. ` +
        "Make the method interleaving, or raise handlerTimeout";
    }
  }

  #ask(target: AnyRef, watched: { silentMs: number; busyMs: number }): void {
    const options = { timeout: CHECK_INTERVAL_MS * 4, background: true };
    target.as<HealthProtocol>().with(options).ask[HEALTH_CHECK]().then((busyMs) => {
      watched.silentMs = 0;
      watched.busyMs = busyMs;
    }, (error: { readonly code?: string }) => {
      // Any error other than a timeout still proves that the actor's thread is responsive. For
      // example, an actor that is stopping rejects the health check.
      if (error.code !== "timeout") watched.silentMs = 0;
    });
  }
}
