// The receiving side of credit-based backpressure, which grants credits as a mailbox empties.

import type { PollEnvelope } from "../codec/envelope.ts";
import type { NodeId } from "../ids.ts";

/** The most credits that an actor grants to a node, for messages in transit and in the mailbox. */
const MAX_WINDOW_CREDITS = 4_096;

/** Whether to answer a poll now. `waiting` is the credits that the sender's queued messages use. */
function shouldGrant(waiting: number, window: number, least: number): boolean {
  return window - waiting >= Math.min(least, 0.75 * window);
}

/** A node that holds no messages polls for unlimited credits. `least` is 0 before the first poll. */
function reportsHeldMessages(least: number): boolean {
  return least > 0 && least < Infinity;
}

/** The receiver's flow control state for one sending node. */
export interface CreditSource {
  readonly node: NodeId;
  /** The total cost, in credits, of the sending node's messages in the mailbox. */
  waiting: number;
  /** Whether the sending node has an unanswered poll for credits. */
  wanted: boolean;
  /**
   * The number of credits that must be free before the receiver answers the sending node's request
   * for credits.
   */
  least: number;
  /**
   * The total credits that the sending node had spent when it last requested more credits. The
   * receiver copies this value into its answer.
   */
  sent: number;
  /**
   * A lower bound on the cost of the messages that the sending node holds. A node polls while it
   * sends held messages, so a message after the poll does not show that it has sent them all.
   */
  held: number;
}

/** Sends an actor's credit grants. A callback would take about 100 more bytes in each actor. */
export interface CreditGranter {
  /** The node on which the actor runs. */
  readonly node: NodeId;
  grant(source: CreditSource, window: number): void;
}

const NO_SOURCES: readonly CreditSource[] = [];

/**
 * The receiving side of backpressure for one actor. Counts the queued messages of each sending
 * node, and grants credits as messages leave the mailbox.
 */
export class ReceiveCredits {
  /** One entry for each sending thread. A short array is smaller and faster than a map. */
  #sources: readonly CreditSource[] = NO_SOURCES;
  /**
   * The mailbox capacity, which all sending nodes share. It is undefined if there is no limit,
   * because `Infinity` would take 16 more bytes in each actor.
   */
  readonly #capacity: number | undefined;
  readonly #granter: CreditGranter;

  constructor(capacity: number, granter: CreditGranter) {
    this.#capacity = capacity === Infinity ? undefined : capacity;
    this.#granter = granter;
  }

  /** The credits that each sending node may use. The nodes share a bounded mailbox equally. */
  get window(): number {
    if (this.#capacity === undefined) return MAX_WINDOW_CREDITS;
    const share = Math.floor(this.#capacity / this.#sources.length);
    return Math.max(1, Math.min(MAX_WINDOW_CREDITS, share));
  }

  /** The nodes that held messages at their latest poll, and may have sent them since. */
  get throttledSources(): Readonly<CreditSource>[] {
    return this.#sources.filter(({ least }) => reportsHeldMessages(least));
  }

  sourceFor(node: NodeId): CreditSource {
    for (const known of this.#sources) if (known.node === node) return known;
    const source: CreditSource = {
      node,
      waiting: 0,
      wanted: false,
      least: 0,
      sent: 0,
      held: 0,
    };
    // Most actors have one source, and a spread would allocate room for more.
    this.#sources = this.#sources.length === 0 ? [source] : [...this.#sources, source];
    return source;
  }

  /** Frees `cost` credits after a message from `source` has left the mailbox. */
  recordDequeued(source: CreditSource, cost: number): void {
    source.waiting -= cost;
    if (source.wanted) this.#grantIfFree(source);
  }

  /** Records a poll from `node`, and answers it as soon as `least` credits are free. */
  poll(node: NodeId, { least, sent, heldTells }: PollEnvelope): void {
    const source = this.sourceFor(node);
    source.wanted = true;
    source.least = least;
    source.sent = sent;
    source.held = reportsHeldMessages(least) ? Math.max(1, heldTells) : 0;
    this.#grantIfFree(source);
  }

  #grantIfFree(source: CreditSource): void {
    const { window } = this;
    if (!shouldGrant(source.waiting, window, source.least)) return;
    source.wanted = false;
    this.#granter.grant(source, window);
  }

  /** Drops the unanswered polls of an actor that has exited, and returns the polling nodes. */
  close(): NodeId[] {
    const nodes: NodeId[] = [];
    for (const source of this.#sources) {
      if (source.wanted) nodes.push(source.node);
      source.wanted = false;
    }
    return nodes;
  }

  /** Discards the state for `node`, which has exited. */
  forget(node: NodeId): void {
    this.#sources = this.#sources.filter((source) => source.node !== node);
  }
}
