// Emits an event for each message between peers, if message tracing is enabled.

import type { ActorContext, CallOptions } from "../../actors/mod.ts";
import type { Message } from "../../distributed/election/mod.ts";

/** Maps each kind of election message to its name in trace events. */
export const TRACE_NAMES: Readonly<Record<Message["kind"], string>> = {
  PREVOTE: "prevote",
  PREVOTE_R: "prevote_reply",
  VOTE: "vote",
  VOTE_R: "vote_reply",
  HB: "heartbeat",
  HB_R: "heartbeat_reply",
  RESIGN: "resign",
  CONFIG: "config",
};

/**
 * The peer methods whose calls emit trace events. A call to any other method gets no message ID of
 * its own, but may inherit the ID of the traced message that caused it.
 */
export const TRACED_METHODS: readonly string[] = ["elect", "announce", "chunk"];

/** The metadata key under which an election message carries its sender's actor ID. */
export const SENDER_ADDRESS_KEY = "address";

interface Taggable<R> {
  with(options: CallOptions): R;
}

/**
 * Emits `message.sent` and `message.received` events with a unique ID for each message between
 * peers. Emits nothing if tracing is disabled.
 */
export class MessageTrace {
  readonly #ctx: ActorContext;
  readonly #emit: ActorContext["emit"];
  readonly #peer: string;
  readonly #address: string;
  readonly #idPrefix: string;
  readonly #isEnabled: boolean;
  #count = 0;

  constructor(ctx: ActorContext, peer: string, on: boolean) {
    this.#ctx = ctx;
    this.#emit = ctx.emit;
    this.#peer = peer;
    this.#address = ctx.self.id;
    this.#idPrefix = `${peer}.${ctx.self.node}.`;
    this.#isEnabled = on;
  }

  /**
   * Emits `message.sent` and returns a ref that attaches the message ID. Use the returned ref for
   * one message to the peer `to`. Attaches only `meta` if tracing is disabled.
   *
   * @param message the message's name in the trace
   */
  tag<R extends Taggable<R>>(
    ref: R,
    to: string,
    message: string,
    meta?: CallOptions["meta"],
  ): R {
    if (!this.#isEnabled) return meta === undefined ? ref : ref.with({ meta });
    const [peer, mid] = [this.#peer, this.#nextId()];
    this.#emit("message.sent", { peer, to, message, mid });
    return ref.with({ meta: { ...meta, mid, sender: peer } });
  }

  /**
   * Like {@linkcode tag}, for an election message and the ID of the message that caused it.
   * Attaches the sender's actor ID even if tracing is disabled.
   */
  tagElection<R extends Taggable<R>>(
    ref: R,
    to: string,
    { kind, epoch }: Message,
    cause: string | undefined,
  ): R {
    if (!this.#isEnabled) return ref.with({ meta: { [SENDER_ADDRESS_KEY]: this.#address } });
    const peer = this.#peer;
    const message = TRACE_NAMES[kind];
    const mid = this.#nextId();
    // Object spread is avoided here, because it is slow and a simulation traces every message.
    this.#emit(
      "message.sent",
      cause === undefined
        ? { peer, to, message, epoch, mid }
        : { peer, to, message, epoch, cause, mid },
    );
    return ref.with({ meta: { [SENDER_ADDRESS_KEY]: this.#address, mid, sender: peer } });
  }

  #nextId(): string {
    return `${this.#idPrefix}${++this.#count}`;
  }

  /**
   * Emits `message.received` for the current request and returns its message ID. Call this method
   * before the handler's first `await`.
   */
  recordReceived(): string | undefined {
    if (!this.#isEnabled) return undefined;
    const { mid, sender: from } = this.#ctx.request?.meta ?? {};
    if (mid !== undefined) this.#emit("message.received", { peer: this.#peer, from, mid });
    return mid;
  }
}
