// Delays, drops, duplicates and reorders messages between two real threads, for fault injection.

import type { TransferListItem } from "node:worker_threads";
import type { Clock, Random } from "../../mod.ts";
import type { Envelope } from "../../codec/envelope.ts";
import { isReliable } from "../../codec/envelope.ts";
import type { LinkRule } from "../core/faults/fault_rules.ts";
import type { PackedBatch } from "./packing.ts";
import { Packer, unpack } from "./packing.ts";
import type { LinkFaults } from "../core/faults/fault_board.ts";

/** A reordered message gets twice its normal delay, plus a random delay of up to this. */
const MAX_REORDER_DELAY_MS = 10;

/**
 * Why a message was dropped: the link was blocked at the sender (`blocked`) or at the receiver
 * (`shut_out`), or the message was randomly lost (`lost`).
 */
export type DropReason = "blocked" | "shut_out" | "lost";

interface FaultyLinkEvents {
  /** Posts a batch to the port immediately. */
  post(batch: PackedBatch, transfer: TransferListItem[]): void;
  received(envelopes: readonly Envelope[]): void;
  undeliverable(envelope: Envelope, cause: Error): void;
  dropped(envelope: Envelope, why: DropReason): void;
}

/** A clone with its transferred buffers, so that later changes by the sender do not affect it. */
interface DelayedMessage {
  readonly packed: PackedBatch;
  readonly transfer: TransferListItem[];
  readonly envelope: Envelope;
}

/**
 * Applies a link's injected faults at one end of the link. As in simulation, faults affect each
 * message separately, and order is preserved unless reordering is enabled. Signals between threads
 * (monitors, exits, stops) are never dropped, but wait while the link is blocked.
 */
export class FaultyLink {
  readonly #faults: LinkFaults;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #events: FaultyLinkEvents;
  /** The delayed outgoing messages, in order, each with its delivery time. */
  #inFlight: { readonly message: DelayedMessage; readonly due: number }[] = [];
  /** Outgoing messages that wait until the link is no longer blocked or held. */
  #heldOutgoing: DelayedMessage[] = [];
  /** Messages that must not be lost, such as exit signals, wait here during a block. */
  #heldIncoming: Envelope[] = [];
  #timer: Disposable | undefined;
  readonly #reorderTimers = new Set<Disposable>();

  constructor(faults: LinkFaults, clock: Clock, random: Random, events: FaultyLinkEvents) {
    this.#faults = faults;
    this.#clock = clock;
    this.#random = random;
    this.#events = events;
  }

  /** Whether an outgoing batch can bypass fault handling. */
  get clear(): boolean {
    return this.#faults.clear && this.#inFlight.length === 0 && this.#heldOutgoing.length === 0;
  }

  /** Whether incoming messages can bypass {@linkcode admit}. */
  get open(): boolean {
    return !this.#faults.incomingBlocked && this.#heldIncoming.length === 0;
  }

  send(batch: PackedBatch, transfer: readonly TransferListItem[]): void {
    const { rule } = this.#faults;
    this.#unpark(rule);
    for (const envelope of unpack(batch)) {
      const message = this.#cloneMessage(envelope, transfer);
      if (message !== undefined) this.#applyRule(message, rule);
    }
  }

  /**
   * Applies a blocked link to incoming messages, and returns the messages to deliver. While the
   * link is blocked, returns nothing: messages that must never be lost, such as exit signals, are
   * held, and the rest are dropped. Otherwise, returns any held messages followed by `envelopes`.
   */
  admit(envelopes: readonly Envelope[]): readonly Envelope[] {
    if (!this.#faults.incomingBlocked) {
      const waited = this.#heldIncoming;
      this.#heldIncoming = [];
      return [...waited, ...envelopes];
    }
    for (const envelope of envelopes) {
      if (isReliable(envelope)) this.#heldIncoming.push(envelope);
      else this.#events.dropped(envelope, "shut_out");
    }
    return [];
  }

  /** Releases the held messages that the link's new faults allow. */
  faultsChanged(): void {
    this.#unpark(this.#faults.rule);
    if (this.#heldIncoming.length > 0 && !this.#faults.incomingBlocked) {
      this.#events.received(this.admit([]));
    }
  }

  /** Cancels all timers and discards all delayed and held messages. */
  close(): void {
    this.#timer?.[Symbol.dispose]();
    for (const stray of this.#reorderTimers) stray[Symbol.dispose]();
    this.#reorderTimers.clear();
    this.#inFlight = [];
    this.#heldOutgoing = [];
    this.#heldIncoming = [];
  }

  /** Takes over the transferred buffers. On failure, reports it and returns `undefined`. */
  #cloneMessage(
    envelope: Envelope,
    transfer: readonly TransferListItem[],
  ): DelayedMessage | undefined {
    const alone = packedAlone(envelope);
    const own = transfer.filter((item) => envelopeContains(envelope, item));
    try {
      const [packed, moved] = structuredClone([alone, own], { transfer: own as ArrayBuffer[] });
      return { packed, transfer: moved, envelope };
    } catch (error) {
      this.#events.undeliverable(envelope, error as Error);
      return undefined;
    }
  }

  /** Sends the outgoing messages that were held back, unless the link is still blocked or held. */
  #unpark(rule: LinkRule): void {
    if (rule.held || rule.blocked) return;
    const parked = this.#heldOutgoing;
    this.#heldOutgoing = [];
    for (const message of parked) this.#applyRule(message, rule);
  }

  #applyRule(message: DelayedMessage, rule: LinkRule): void {
    const { envelope } = message;
    const reliable = isReliable(envelope);
    if (rule.held || rule.blocked && reliable) return void this.#heldOutgoing.push(message);
    if (!reliable) {
      if (rule.blocked) return this.#events.dropped(envelope, "blocked");
      if (this.#chance(rule.loss)) return this.#events.dropped(envelope, "lost");
      if (this.#chance(rule.duplication)) {
        this.#deliverOutOfOrder(copyOf(message), this.#travelTime(rule) + this.#travelTime(rule));
      }
      if (this.#chance(rule.reordering)) {
        const extra = this.#random.next() * MAX_REORDER_DELAY_MS;
        return this.#deliverOutOfOrder(
          message,
          this.#travelTime(rule) + this.#travelTime(rule) + extra,
        );
      }
    }
    this.#deliverInOrder(message, this.#clock.now() + this.#travelTime(rule));
  }

  #chance(probability: number): boolean {
    return probability > 0 && this.#random.next() < probability;
  }

  /** Returns the injected delay for one message in milliseconds, including random jitter. */
  #travelTime({ delay, jitter }: LinkRule): number {
    return jitter > 0 ? delay + jitter * this.#random.next() : delay;
  }

  /** Delivers `message` after `ms` milliseconds, out of order, without delaying other messages. */
  #deliverOutOfOrder(message: DelayedMessage, ms: number): void {
    const timer = this.#clock.setTimeout(() => {
      this.#reorderTimers.delete(timer);
      this.#deliver(message);
    }, ms);
    this.#reorderTimers.add(timer);
  }

  #deliverInOrder(message: DelayedMessage, at: number): void {
    const due = Math.max(at, this.#inFlight.at(-1)?.due ?? 0);
    if (this.#inFlight.length === 0 && due <= this.#clock.now()) return this.#deliver(message);
    this.#inFlight.push({ message, due });
    this.#arm();
  }

  /** Sets the timer for the next delayed in-order message, unless it is already set. */
  #arm(): void {
    const [next] = this.#inFlight;
    if (this.#timer !== undefined || next === undefined) return;
    this.#timer = this.#clock.setTimeout(() => {
      this.#timer = undefined;
      const now = this.#clock.now();
      let arrived = 0;
      for (const { message, due } of this.#inFlight) {
        if (due > now) break;
        this.#deliver(message);
        arrived++;
      }
      this.#inFlight.splice(0, arrived);
      this.#arm();
    }, Math.max(0, next.due - this.#clock.now()));
  }

  #deliver({ packed, transfer }: DelayedMessage): void {
    this.#events.post(packed, transfer);
  }
}

function packedAlone(envelope: Envelope): PackedBatch {
  const packer = new Packer();
  packer.add(envelope);
  return packer.take();
}

function copyOf(message: DelayedMessage): DelayedMessage {
  const [packed, transfer] = structuredClone([message.packed, message.transfer]);
  return { packed, transfer, envelope: message.envelope };
}

/** Returns whether `envelope` contains `item` at any depth. */
export function envelopeContains(envelope: Envelope, item: unknown): boolean {
  const seen = new Set<unknown>();
  const check = (value: unknown): boolean => {
    if (value === item) return true;
    if (typeof value !== "object" || value === null || seen.has(value)) return false;
    seen.add(value);
    if (ArrayBuffer.isView(value)) return value.buffer === item;
    if (value instanceof Map) return [...value].some(check);
    return Object.values(value instanceof Set ? [...value] : value).some(check);
  };
  return check(envelope);
}
