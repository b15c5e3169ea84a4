// Decides which messages between two real threads are delayed, dropped, duplicated or reordered.

import type { Transferable } from "node:worker_threads";
import { type Clock, kernelId, nodeOf, type Random } from "../../mod.ts";
import type { Envelope } from "../../codec/envelope.ts";
import { CLEAR, type LinkRule } from "../core/faults/fault_rules.ts";
import { classify, isCertainLoss, ruleFor } from "../core/faults/message_rule.ts";
import { type Arrival, type PackedBatch, Packer, unpack, withArrival } from "./packing.ts";
import type { LinkFaults } from "../core/faults/fault_board.ts";

/** A reordered message gets twice its normal delay, plus a random delay of up to this. */
const MAX_REORDER_DELAY_MS = 10;

/**
 * The kernel methods that open links, apply faults and report events. Their messages have no
 * latency, because they do not cross a link in a simulated run either.
 */
const INSTANT_METHODS: readonly string[] = ["connect", "link", "disturbed", "events"];
const AT_ONCE: Arrival = { due: 0, isOrdered: false };

/** Why a message was dropped: the link was `blocked`, or the message was randomly `lost`. */
export type DropReason = "blocked" | "lost";

export interface LinkFaultSettings {
  /** `undefined` if faults cannot affect the link. */
  readonly faults: LinkFaults | undefined;
  /** Equally likely delays in milliseconds, which apply with or without faults. */
  readonly latencies: readonly number[] | undefined;
  readonly clock: Clock;
  readonly random: Random;
}

interface FaultyLinkEvents {
  /** Posts a batch to the port immediately. */
  post(batch: PackedBatch, transfer: readonly Transferable[]): void;
  undeliverable(envelope: Envelope, cause: Error): void;
  dropped(envelope: Envelope, why: DropReason): void;
}

/** A clone with its transferred buffers, so that later changes by the sender do not affect it. */
interface ClonedMessage {
  readonly packed: PackedBatch;
  readonly transfer: Transferable[];
  readonly envelope: Envelope;
}

/**
 * Applies a link's latency and injected faults to outgoing messages. As in simulation, the fate of
 * a message is decided when it is sent, and order is preserved unless reordering is enabled. A
 * delayed message is posted immediately, and waits in the receiver's `Arrivals`. Signals between
 * threads (monitors, exits, stops) are never dropped, but wait while the link is blocked.
 */
export class FaultyLink {
  readonly #faults: LinkFaults | undefined;
  readonly #latencies: readonly number[] | undefined;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #events: FaultyLinkEvents;
  /** Messages that wait until the link is no longer blocked or held. */
  #held: ClonedMessage[] = [];
  /** The rule that last applied to the held messages, as JSON. */
  #holdingRule = "";

  constructor({ faults, latencies, clock, random }: LinkFaultSettings, events: FaultyLinkEvents) {
    this.#faults = faults;
    this.#latencies = latencies;
    this.#clock = clock;
    this.#random = random;
    this.#events = events;
  }

  /** Whether a batch can bypass {@linkcode send}. */
  get clear(): boolean {
    return this.#latencies === undefined && this.#faults?.clear !== false &&
      this.#held.length === 0;
  }

  send(batch: PackedBatch, transfer: readonly Transferable[]): void {
    const rule = this.#faults?.rule ?? CLEAR;
    this.releaseHeld(rule);
    // Messages that are sent together arrive together.
    const due = this.#clock.now() + this.#travelTime(rule);
    for (const envelope of unpack(batch)) {
      const own = transfer.filter((item) => envelopeContains(envelope, item));
      if (isInstant(envelope)) {
        this.#post({ packed: packedAlone(envelope), transfer: own }, AT_ONCE);
        continue;
      }
      const message = this.#cloneMessage(envelope, own);
      if (message !== undefined) this.#applyRule(message, rule, due);
    }
  }

  /** Drops `envelope` and returns `true` if a fault is certain to drop it. */
  dropIfBlocked(envelope: Envelope): boolean {
    if (this.#faults?.clear !== false) return false;
    const rule = ruleFor(this.#faults.rule, classify(envelope));
    if (!isCertainLoss(rule)) return false;
    this.#events.dropped(envelope, rule.blocked ? "blocked" : "lost");
    return true;
  }

  /** If the link's rule has changed, applies the new rule to the messages that were held back. */
  releaseHeld(rule: LinkRule = this.#faults?.rule ?? CLEAR): void {
    if (this.#held.length === 0 || JSON.stringify(rule) === this.#holdingRule) return;
    for (const message of this.#held.splice(0)) {
      this.#applyRule(message, rule, this.#clock.now() + this.#travelTime(rule));
    }
  }

  /** Discards the held messages. */
  close(): void {
    this.#held = [];
  }

  /** Takes over the transferred buffers. On failure, reports it and returns `undefined`. */
  #cloneMessage(envelope: Envelope, own: Transferable[]): ClonedMessage | undefined {
    const alone = packedAlone(envelope);
    try {
      const [packed, moved] = structuredClone([alone, own] as const, {
        transfer: own as ArrayBuffer[],
      });
      return { packed, transfer: moved, envelope };
    } catch (error) {
      this.#events.undeliverable(envelope, error as Error);
      return undefined;
    }
  }

  /** @param batchDue the time at which a message arrives if it has no delay of its own */
  #applyRule(message: ClonedMessage, linkRule: LinkRule, batchDue: number): void {
    const { envelope, packed } = message;
    const rule = ruleFor(linkRule, classify(envelope));
    if (rule.held) {
      if (this.#held.length === 0) this.#holdingRule = JSON.stringify(linkRule);
      return void this.#held.push(message);
    }
    if (rule.blocked) return this.#events.dropped(envelope, "blocked");
    if (this.#chance(rule.loss)) return this.#events.dropped(envelope, "lost");
    const hasOwnDelay = rule.delay !== linkRule.delay || rule.jitter !== linkRule.jitter;
    const due = hasOwnDelay ? this.#clock.now() + this.#travelTime(rule) : batchDue;
    if (this.#chance(rule.duplication)) {
      const again = due + this.#travelTime(rule);
      this.#post({ packed, transfer: [] }, { due: again, isOrdered: false });
    }
    if (this.#chance(rule.reordering)) {
      const extra = this.#travelTime(rule) + this.#random.next() * MAX_REORDER_DELAY_MS;
      return this.#post(message, { due: due + extra, isOrdered: false });
    }
    this.#post(message, { due, isOrdered: true, lane: rule.lane });
  }

  #chance(probability: number): boolean {
    return probability > 0 && this.#random.next() < probability;
  }

  /** Returns a random latency plus the injected delay and jitter, in milliseconds. */
  #travelTime({ delay, jitter }: LinkRule): number {
    const latency = this.#latencies?.[this.#random.below(this.#latencies.length)] ?? 0;
    return latency + (jitter > 0 ? delay + jitter * this.#random.next() : delay);
  }

  #post({ packed, transfer }: Omit<ClonedMessage, "envelope">, arrival: Arrival): void {
    this.#events.post(withArrival(packed, arrival), transfer);
  }
}

function isInstant(envelope: Envelope): boolean {
  // This is how a fault crashes an actor in a shared thread.
  if (envelope.kind === "kill") return true;
  return envelope.kind === "tell" && INSTANT_METHODS.includes(envelope.method) &&
    envelope.to === kernelId(nodeOf(envelope.to));
}

function packedAlone(envelope: Envelope): PackedBatch {
  const packer = new Packer();
  packer.add(envelope);
  return packer.take();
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
