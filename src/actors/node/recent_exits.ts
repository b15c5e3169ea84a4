// Caches the exit reasons of recently exited actors and nodes, so that calls to them fail without a
// round trip.

import { summarizeError } from "../codec/error_codec.ts";
import type { ExitReason } from "../exit_reason.ts";

/** The number of exits to cache. An older exit is discovered again by sending a message. */
const MAX_RECENT_EXITS = 256;

/** A bounded map from recently exited actors or nodes to their exit reasons. */
export class RecentExits<Id extends string> {
  readonly #reasons = new Map<Id, ExitReason>();

  get(id: Id): ExitReason | undefined {
    return this.#reasons.get(id);
  }

  has(id: Id): boolean {
    return this.#reasons.has(id);
  }

  set(id: Id, reason: ExitReason): void {
    this.#reasons.set(id, exitSummary(reason));
    if (this.#reasons.size <= MAX_RECENT_EXITS) return;
    for (const oldest of this.#reasons.keys()) {
      this.#reasons.delete(oldest);
      break;
    }
  }
}

/** Drops stack traces and detail objects, which use ten times as much memory as the rest. */
export function exitSummary(reason: ExitReason): ExitReason {
  switch (reason.kind) {
    case "error":
      return { kind: "error", error: summarizeError(reason.error) };
    case "nodedown": {
      const { kind, node, cause } = reason;
      return cause === undefined ? reason : { kind, node, cause: summarizeError(cause) };
    }
    case "shutdown":
      return typeof reason.detail === "object" ? { kind: "shutdown" } : reason;
    default:
      return reason;
  }
}
