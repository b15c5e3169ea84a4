// The sending side of credit-based backpressure, which holds messages while it has no credits.

import type { Clock } from "../clock.ts";
import type { CreditEnvelope, Envelope, RequestEnvelope } from "../codec/envelope.ts";
import { type ActorId, kernelId, type NodeId, nodeOf } from "../ids.ts";
import { LinkedQueue, type QueueEntry } from "../util/linked_queue.ts";
import { OwnerIndex } from "./lifetime.ts";
import { MAX_HELD_CREDITS } from "./credits.ts";

/** The credits that a node may spend on one actor until the actor reports its real limit. */
const INITIAL_WINDOW_CREDITS = 256;

/** Half of the window is early enough that a sender never has to wait for a fast receiver. */
function shouldPoll(used: number, window: number): boolean {
  return used >= window / 2;
}

/**
 * The interval at which a sender without flow control credits repeats its request for more, in case
 * the request was lost or the receiver is very slow. The repeated request accepts any number of
 * credits.
 */
const POLL_RETRY_MS = 1_000;
/** At this number of accounts (one per receiving actor), a sender starts to evict idle ones. */
const MAX_IDLE_ACCOUNTS = 4_096;

/** A message that waits for credits or, without an envelope, a pending `ref.ready()` call. */
export interface HeldMessage {
  readonly to: ActorId;
  readonly envelope: RequestEnvelope | undefined;
  readonly transfer: readonly ArrayBuffer[];
  /** The ID of the ask or of the `ready()` call. Undefined for a tell. */
  readonly ask: number | undefined;
  /** The sending actor. Undefined if the sender is not an actor. */
  readonly by: ActorId | undefined;
  /** The time at which the ask times out, in milliseconds on the node's clock. */
  readonly due: number;
}

/** The flow control state of one sending node for one receiving actor. */
interface Account {
  readonly to: ActorId;
  readonly node: NodeId;
  /** The receiver's limit on the credits that this sender may have in use at once. */
  window: number;
  /** The estimated credits of this sender's messages in transit or in the receiver's mailbox. */
  used: number;
  /** The total cost, in flow control credits, of all messages sent so far. */
  sent: number;
  /** The number of tells so far, including those in `held`. */
  tells: number;
  /** Whether a poll for credits has been sent and is still unanswered. */
  asked: boolean;
  readonly held: LinkedQueue<HeldMessage>;
  /** The total cost, in flow control credits, of the `tell` messages that are waiting in `held`. */
  heldTells: number;
  /** The number of publications dropped because too many were held, and the method of the latest. */
  overrun: number;
  overrunMethod: string;
  timer: Disposable | undefined;
}

interface SendCreditEvents {
  post(to: NodeId, envelope: Envelope, transfer: readonly ArrayBuffer[], by?: ActorId): void;
  /** Returns true if an injected fault has dropped the request. */
  dropIfBlocked?(to: NodeId, envelope: Envelope, by: ActorId | undefined): boolean;
  /** Called when the `ref.ready()` call with the ID `ask` can resolve. */
  ready(ask: number): void;
  /** Called when `count` publications were dropped because too many tells were waiting for credits. */
  overrun(to: ActorId, method: string, count: number): void;
}

/**
 * The sending side of credit-based backpressure. If a receiving actor has granted no credits,
 * messages to that actor are buffered in order.
 *
 * Credits are counted per receiving actor. A slow actor thus delays only messages that would
 * otherwise wait in its own mailbox, so the buffering cannot cause a deadlock.
 */
export class SendCredits {
  readonly #clock: Clock;
  readonly #events: SendCreditEvents;
  readonly #accounts = new Map<ActorId, Account>();
  /** The flow control accounts that currently have messages waiting for credits. */
  readonly #blocked = new Set<Account>();
  /** The held asks and `ref.ready()` calls, by call ID. */
  readonly #asks = new Map<number, QueueEntry<HeldMessage>>();
  /** The held messages, by sending actor. */
  readonly #bySender = new OwnerIndex<QueueEntry<HeldMessage>>();

  constructor(clock: Clock, events: SendCreditEvents) {
    this.#clock = clock;
    this.#events = events;
  }

  /** The number of messages that are waiting for credits. */
  get size(): number {
    let size = 0;
    for (const { held } of this.#blocked) size += held.size;
    return size;
  }

  /** Without credits, queues the request after the other held messages for the same actor. */
  send(
    envelope: RequestEnvelope,
    transfer: readonly ArrayBuffer[],
    by: ActorId | undefined,
  ): void {
    const { to } = envelope;
    const account = this.#accounts.get(to) ?? this.#open(to);
    if (envelope.kind === "tell") account.tells++;
    if (hasCapacity(account)) return this.#post(account, envelope, transfer, by);
    // A request that waited for credits could outlast the partition that must drop it.
    if (this.#events.dropIfBlocked?.(account.node, envelope, by)) return;
    if (envelope.kind === "ask") {
      const due = this.#clock.now() + envelope.left;
      return this.#hold(account, { to, envelope, transfer, ask: envelope.id, by, due });
    }
    account.heldTells += envelope.cost;
    this.#hold(account, { to, envelope, transfer, ask: undefined, by, due: Infinity });
  }

  /**
   * Returns how many tells this node has accepted for the actor `to` beyond the first `known`. An
   * evicted account has lost its total, and that unknown number counts as one.
   */
  countTellsBeyond(to: ActorId, known: number): number {
    const tells = this.#accounts.get(to)?.tells ?? 0;
    return tells < known ? 1 : tells - known;
  }

  /** Returns whether this node holds as many tells for the actor `to` as it may. */
  isFull(to: ActorId): boolean {
    return this.#blocked.size > 0 && (this.#accounts.get(to)?.heldTells ?? 0) >= MAX_HELD_CREDITS;
  }

  /** Returns whether a message to the actor `to` would be sent immediately. */
  hasCapacity(to: ActorId): boolean {
    const account = this.#accounts.get(to);
    return account === undefined || hasCapacity(account);
  }

  /**
   * Queues a `ref.ready()` call with the ID `ask`. The `ready` handler is called with this ID once
   * the actor `to` can accept messages.
   *
   * @param isLocal whether `to` runs on this node. This class does not count local messages, so it
   * treats a local mailbox as full until the mailbox reports free space.
   */
  wait(to: ActorId, ask: number, by: ActorId | undefined, isLocal: boolean): void {
    const account = this.#accounts.get(to) ?? this.#open(to);
    if (isLocal) account.used = account.window;
    this.#hold(account, { to, envelope: undefined, transfer: [], ask, by, due: Infinity });
  }

  /** Removes an ask that still waits for credits. True means that the ask was never sent. */
  withdraw(to: ActorId, ask: number): boolean {
    const account = this.#accounts.get(to);
    const entry = this.#asks.get(ask);
    if (account === undefined || entry === undefined) return false;
    this.#take(account, entry);
    if (account.held.size === 0) this.#unblock(account);
    return true;
  }

  /** Applies a grant, and sends as many held messages as the credits allow. */
  credit({ of, waiting, sent, window }: CreditEnvelope): void {
    const account = this.#accounts.get(of);
    if (account === undefined) return;
    account.asked = false;
    account.window = window;
    account.used = waiting + account.sent - sent;
    while (account.used < account.window && account.held.first !== undefined) {
      this.#release(account, this.#take(account, account.held.first));
    }
    if (account.held.size === 0) this.#unblock(account);
    this.#pollIfLow(account);
  }

  /**
   * Sends the held messages of the exited actor `by` without credits, to precede its exit notice.
   */
  flushFrom(by: ActorId): void {
    for (const entry of this.#bySender.take(by)) {
      const account = this.#accounts.get(entry.item.to) as Account;
      this.#release(account, this.#take(account, entry));
      if (account.held.size === 0) this.#unblock(account);
    }
  }

  /** Sends all held messages, even without credits, and resolves the `ready()` calls. */
  releaseAll(isIncluded: (to: ActorId) => boolean = () => true): void {
    for (const account of this.#blocked) {
      if (!isIncluded(account.to)) continue;
      for (const held of this.#takeAll(account)) this.#release(account, held);
      this.#unblock(account);
    }
  }

  /**
   * Sends all held messages, even without credits, just before this node exits. The `ready()` calls
   * are discarded, because the actors of an exited thread must not resume.
   */
  flushAll(): void {
    for (const account of this.#blocked) {
      for (const held of this.#takeAll(account)) {
        if (held.envelope !== undefined) this.#release(account, held);
      }
      this.#unblock(account);
    }
  }

  /** Discards the account of the exited actor `to`, and returns its unsent messages. */
  close(to: ActorId): HeldMessage[] {
    const account = this.#accounts.get(to);
    if (account === undefined) return [];
    this.#accounts.delete(to);
    const held = this.#takeAll(account);
    this.#unblock(account);
    return held;
  }

  /** The actors for which this node has an account. */
  get receivers(): ActorId[] {
    return [...this.#accounts.keys()];
  }

  /** Discards all flow control state and all unsent messages. */
  clear(): void {
    for (const account of this.#blocked) {
      account.timer?.[Symbol.dispose]();
      this.#takeAll(account);
    }
    this.#blocked.clear();
    this.#accounts.clear();
  }

  #open(to: ActorId): Account {
    if (this.#accounts.size >= MAX_IDLE_ACCOUNTS) this.#evictIdleAccount();
    const node = nodeOf(to);
    const account: Account = {
      to,
      node,
      // Messages to a kernel, the internal actor that manages a node, are never held back, because
      // the system depends on them. An infinite window means unlimited credits.
      window: to === kernelId(node) ? Infinity : INITIAL_WINDOW_CREDITS,
      used: 0,
      sent: 0,
      tells: 0,
      asked: false,
      held: new LinkedQueue(),
      heldTells: 0,
      overrun: 0,
      overrunMethod: "",
      timer: undefined,
    };
    this.#accounts.set(to, account);
    return account;
  }

  /**
   * Evicts one idle flow control account, which has no unsent messages and no pending request for
   * credits.
   *
   * Eviction loses the account's count of used credits. That count is below half of the credit
   * limit, so the sender may later exceed the limit by at most that amount.
   */
  #evictIdleAccount(): void {
    for (const [to, account] of this.#accounts) {
      if (account.asked || account.held.size > 0) continue;
      this.#accounts.delete(to);
      return;
    }
  }

  #post(
    account: Account,
    envelope: RequestEnvelope,
    transfer: readonly ArrayBuffer[],
    by: ActorId | undefined,
  ): void {
    account.used += envelope.cost;
    account.sent += envelope.cost;
    this.#events.post(account.node, envelope, transfer, by);
    this.#pollIfLow(account);
  }

  #pollIfLow(account: Account): void {
    if (!account.asked && shouldPoll(account.used, account.window)) this.#requestCredits(account);
  }

  /**
   * Asks the receiver to reply once enough flow control credits are free. A sender that still has
   * credits asks for most of its credit limit, so that such requests stay rare. A sender that has
   * run out asks for fewer credits, so that it resumes sooner.
   *
   * @param least the number of credits that must be free
   */
  #requestCredits(
    account: Account,
    least: number = account.held.size > 0 ? INITIAL_WINDOW_CREDITS : Infinity,
  ): void {
    account.asked = true;
    this.#events.post(
      account.node,
      { kind: "poll", to: account.to, least, sent: account.sent, heldTells: account.heldTells },
      [],
    );
  }

  #hold(account: Account, held: HeldMessage): void {
    const entry = account.held.push(held);
    if (held.ask !== undefined) this.#asks.set(held.ask, entry);
    if (held.by !== undefined) this.#bySender.add(held.by, entry);
    account.timer ??= this.#schedulePoll(account);
    if (this.#blocked.has(account)) return;
    this.#blocked.add(account);
    this.#requestCredits(account);
  }

  #take(account: Account, entry: QueueEntry<HeldMessage>): HeldMessage {
    const { item } = entry;
    account.held.remove(entry);
    if (item.ask !== undefined) this.#asks.delete(item.ask);
    if (item.by !== undefined) this.#bySender.delete(item.by, entry);
    return item;
  }

  #takeAll(account: Account): HeldMessage[] {
    const all: HeldMessage[] = [];
    while (account.held.first !== undefined) all.push(this.#take(account, account.held.first));
    return all;
  }

  /** Starts a repeating timer that polls for credits while `account` is blocked. */
  #schedulePoll(account: Account): Disposable {
    return this.#clock.setTimeout(() => {
      account.timer = this.#schedulePoll(account);
      this.#requestCredits(account, 1);
    }, POLL_RETRY_MS);
  }

  /** Sends a held message, or resolves the `ready()` call that the entry represents. */
  #release(account: Account, held: HeldMessage): void {
    const { envelope, transfer, ask, by, due } = held;
    if (envelope === undefined) return this.#events.ready(ask as number);
    if (envelope.kind === "tell") {
      account.heldTells -= envelope.cost;
      return this.#post(account, envelope, transfer, by);
    }
    const left = Math.max(0, due - this.#clock.now());
    this.#post(account, { ...envelope, left }, transfer, by);
  }

  /** Also reports the dropped publications that were not reported yet. */
  #unblock(account: Account): void {
    this.#blocked.delete(account);
    account.timer?.[Symbol.dispose]();
    account.timer = undefined;
    account.heldTells = 0;
    const unreported = account.overrun - 1;
    account.overrun = 0;
    if (unreported > 0) this.#events.overrun(account.to, account.overrunMethod, unreported);
  }

  /**
   * Counts a publication to `to`, for which {@linkcode isFull} holds. The first drop is
   * reported immediately. Later drops are reported as one total when sending resumes, so that the
   * reports cannot fill memory.
   */
  dropPublication(to: ActorId, method: string): void {
    const account = this.#accounts.get(to) as Account;
    account.overrunMethod = method;
    if (account.overrun++ === 0) this.#events.overrun(account.to, method, 1);
  }
}

/** Whether a new message can be sent at once. */
function hasCapacity(account: Account): boolean {
  return account.used < account.window && account.held.size === 0;
}
