// Routes the messages that one actor sends through its refs to the outgoing message queue of its
// thread.

import type { CreditGranter, CreditSource } from "../node/credits.ts";
import type { CellHost } from "./cell_host.ts";
import { type Clock, settledWithin } from "../clock.ts";
import { type EncodedArgs, seal } from "../codec/encode.ts";
import type { WaitOptions } from "../host.ts";
import type { ActorId } from "../ids.ts";
import type { LazyAbortSignal } from "./lifetime.ts";
import type { OpenTransaction } from "./durability.ts";
import type { DivertedCall, SendCall } from "../refs/durable_calls.ts";
import type { Sender } from "../refs/make_ref.ts";
import type { CallOptions } from "../options.ts";
import type { ActorCell } from "./actor_cell.ts";

/**
 * How long an exited actor's monitors are kept waiting so that the actor's last messages can be
 * sent first. Such messages are addressed by name and are still waiting for the name lookup.
 */
const LOOKUP_GRACE_MS = 250;

/** Sends messages on behalf of one actor. Every ref that the actor holds uses this sender. */
export class ActorSender implements Sender, CreditGranter {
  readonly #node: CellHost;
  readonly #cell: ActorCell;
  #sending: Set<Promise<void>> | undefined;

  constructor(node: CellHost, cell: ActorCell) {
    this.#node = node;
    this.#cell = cell;
  }

  get system(): object {
    return this.#node.base.outside.system;
  }

  get clock(): Clock {
    return this.#node.host.clock;
  }

  get signal(): LazyAbortSignal {
    return this.#cell.lifetime;
  }

  grant({ node, waiting, sent }: CreditSource, window: number): void {
    this.#node.base.post(node, { kind: "credit", of: this.#cell.id, waiting, sent, window });
  }

  ask(
    to: ActorId,
    method: string,
    args: unknown[] | EncodedArgs,
    options: CallOptions,
    spent?: number,
  ): Promise<unknown> {
    this.#cell.willWaitFor(to);
    return this.#node.out.ask(this.#cell, to, method, args, options, spent);
  }

  tell(to: ActorId, method: string, args: unknown[] | EncodedArgs, options: CallOptions): void {
    this.#node.out.tell(this.#cell, to, method, args, options);
  }

  findTransaction(): OpenTransaction | undefined {
    return this.#node.base.outside.findTransaction();
  }

  checkOwner(transaction: OpenTransaction, kind: "tell" | "send"): void {
    this.#cell.durability?.checkOwner(transaction, kind);
  }

  divert(transaction: OpenTransaction | undefined, call: DivertedCall): unknown {
    return this.#node.base.outside.divert(transaction, call);
  }

  send(call: SendCall): Promise<void> {
    return this.#node.base.outside.send(call, this.#cell);
  }

  seal(args: unknown[]): EncodedArgs {
    return seal(args, this);
  }

  tellAfterLookup(send: (tell: Sender["tell"]) => Promise<void>): void {
    const { id, state, meta } = this.#cell;
    const sent = send((...message) => this.#node.out.tell({ id, state, meta }, ...message));
    this.#sending ??= new Set();
    const sending = this.#sending;
    sending.add(sent);
    void sent.then(() => sending.delete(sent));
  }

  /** Whether this actor has an unsent `tell` message whose target name is still being looked up. */
  get sending(): boolean {
    return this.#sending !== undefined && this.#sending.size > 0;
  }

  /** Resolves when no message waits for a name lookup, or after `LOOKUP_GRACE_MS`. */
  sent(): Promise<unknown> {
    return settledWithin(this.clock, Promise.all(this.#sending ?? []), LOOKUP_GRACE_MS);
  }

  drop(to: ActorId, method: string, why: string): void {
    this.#node.base.deadLetter(to, method, why);
  }

  cancelAsk(to: ActorId, ask: number): void {
    this.#node.out.cancelAsk(to, ask);
  }

  waitForCapacity(to: ActorId, options: CallOptions, spent?: number): Promise<void> {
    return this.#node.out.waitForCapacity(this.#cell, to, options, spent);
  }

  findCached(name: string): ActorId | undefined {
    return this.#node.names.known(name);
  }

  isKeyed(name: string): boolean {
    return this.#node.names.isKeyed(name);
  }

  resolve(name: string, stale?: ActorId, waitOptions?: WaitOptions): Promise<ActorId | undefined> {
    return this.#node.names.resolve(name, stale, waitOptions, this.signal);
  }

  post(callback: () => void): void {
    this.#cell.post(this.#cell.bindCallback(callback));
  }
}
