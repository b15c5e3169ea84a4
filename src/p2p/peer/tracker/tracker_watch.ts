// Detects the exit of the current tracker.

import { type ActorContext, type ActorRef, NoProcError } from "../../../actors/mod.ts";
import type { PeerProtocol } from "../protocol.ts";

/** Requests that are never answered. They stay open until the caller cancels or the target exits. */
export const NEVER_ANSWERED_METHODS: readonly string[] = ["outlive", "subscribe"];

/**
 * Detects immediately that the current tracker has exited, so that an election can start without
 * waiting for a timeout (docs/internals/election.md, row 27).
 *
 * This class sends the tracker a request that is never answered. The request fails as soon as the
 * tracker's message port closes, which happens only after its thread has stopped. An actor monitor
 * would be slower, because its DOWN message is sent only after the actor's names are unregistered.
 */
export class TrackerWatch {
  readonly #ctx: ActorContext;
  readonly #down: (peer: string) => void;
  #watched: { readonly id: string; readonly end: AbortController } | undefined;

  /** @param down called with the ID of a tracker that has exited, but not if it only hangs */
  constructor(ctx: ActorContext, down: (peer: string) => void) {
    this.#ctx = ctx;
    this.#down = down;
  }

  /** Watches the actor of `peer`, and cancels the previous watch. */
  follow(peer: string, ref: ActorRef<PeerProtocol>): void {
    if (this.#watched?.id === ref.id) return;
    this.#watched?.end.abort();
    const watched = { id: ref.id, end: new AbortController() };
    this.#watched = watched;
    const { signal } = watched.end;
    ref.with({ timeout: Infinity, signal }).ask.outlive().catch((error) => {
      if (!(error instanceof NoProcError) || signal.aborted) return;
      this.#ctx.post(() => {
        if (this.#watched === watched) this.#watched = undefined;
        this.#down(peer);
      });
    });
  }
}
