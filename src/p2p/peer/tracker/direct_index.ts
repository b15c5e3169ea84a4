// Finds files without a tracker, by asking the connected peers directly.

import { backoffDelay } from "../../../actors/backoff.ts";
import type { ActorContext } from "../../../actors/mod.ts";
import type { PeerDirectory } from "../directory.ts";
import { NotTrackerError } from "../errors.ts";
import type { PeerRef } from "../protocol.ts";
import { RetainedCatalogue, TrackerService } from "./tracker_service.ts";

/** Marks an announcement as sent directly to another peer. No real tracker has this epoch. */
export const DIRECT_EPOCH = 0;

/** The longest time that a peer waits for an election before it asks the other peers directly. */
const MAX_ELECTION_WAIT_MS = 2_000;
/** After this time without a query, the index closes and cancels its subscriptions. */
const IDLE_TIMEOUT_MS = 60_000;
/** The delays before an unanswered subscription is repeated. Even with jitter, each exceeds 1 s. */
const RESUBSCRIBE_DELAYS = { firstMs: 1_400, maxMs: IDLE_TIMEOUT_MS };

interface Subscription {
  readonly ref: PeerRef;
  readonly cancel: AbortController;
  /** Whether the peer has sent an announcement. */
  answered: boolean;
}

interface OpenIndex {
  readonly service: TrackerService;
  readonly openedAt: number;
  usedAt: number;
  /** The subscription to each other peer, by peer ID. */
  readonly subscriptions: Map<string, Subscription>;
  readonly closing: AbortController;
}

/**
 * A private file index that a peer uses while there is no tracker. The index subscribes to the file
 * lists of all connected peers, so it has the same content as a tracker's index. Unlike a tracker,
 * it needs no lease, is not registered, and serves only this peer. It exists only while it is in
 * use.
 */
export class DirectIndex {
  readonly #ctx: ActorContext;
  readonly #self: string;
  readonly #directory: PeerDirectory;
  readonly #announceOwnFiles: (service: TrackerService, signal: AbortSignal) => void;
  readonly #electionWait: number;
  /** The time at which this peer lost its tracker, or `undefined` while it has one. */
  #lostAt: number | undefined;
  /** Whether the index is used even though the peer has a tracker. */
  #bypassing = false;
  #open: OpenIndex | undefined;

  /**
   * @param electionTimeout the shortest election timeout, in milliseconds
   * @param announceOwnFiles must announce this peer's files to `service` until `signal` is aborted
   */
  constructor(
    ctx: ActorContext,
    self: string,
    directory: PeerDirectory,
    electionTimeout: number,
    announceOwnFiles: (service: TrackerService, signal: AbortSignal) => void,
  ) {
    this.#ctx = ctx;
    this.#self = self;
    this.#directory = directory;
    this.#announceOwnFiles = announceOwnFiles;
    this.#electionWait = Math.min(4 * electionTimeout, MAX_ELECTION_WAIT_MS);
    this.#lostAt = ctx.clock.now();
  }

  /** When the index was opened, or `undefined` if it is closed. */
  get openedAt(): number | undefined {
    return this.#open?.openedAt;
  }

  /** The peers that the index has heard from, or `undefined` if it is closed. */
  get peers(): readonly string[] | undefined {
    return this.#open?.service.announced;
  }

  /** Returns `undefined` if queries should go to the tracker, or if one may be elected soon. */
  use(): TrackerService | undefined {
    const now = this.#ctx.clock.now();
    const hasNoTracker = this.#lostAt !== undefined && now >= this.#lostAt + this.#electionWait;
    if (!hasNoTracker && !this.#bypassing) return undefined;
    const open = this.#open ?? this.#openIndex(now);
    open.usedAt = now;
    return open.service;
  }

  /**
   * Returns the index that receives an announcement from the peer `from`, and marks the
   * subscription to that peer as answered.
   *
   * @throws NotTrackerError if the index is closed
   */
  receiver(from: string): TrackerService {
    if (this.#open === undefined) throw new NotTrackerError(this.#self, DIRECT_EPOCH, DIRECT_EPOCH);
    const subscription = this.#open.subscriptions.get(from);
    if (subscription !== undefined) subscription.answered = true;
    return this.#open.service;
  }

  /** Closes the index when a tracker is found, unless the tracker is being bypassed. */
  trackerChanged(hasTracker: boolean): void {
    this.#lostAt = hasTracker ? undefined : this.#lostAt ?? this.#ctx.clock.now();
    if (hasTracker && !this.#bypassing) this.#close();
  }

  /** Needed while some connected peers do not follow the same tracker. */
  bypassTracker(on: boolean): void {
    this.#bypassing = on;
    if (!on && this.#lostAt === undefined) this.#close();
  }

  peersChanged(): void {
    if (this.#open === undefined) return;
    this.#open.service.peersChanged();
    this.#subscribeToAll(this.#open);
  }

  #openIndex(now: number): OpenIndex {
    const runningPeers = (): string[] => [this.#self, ...this.#directory.ids];
    const open = {
      service: new TrackerService(
        this.#ctx,
        this.#self,
        DIRECT_EPOCH,
        runningPeers,
        new RetainedCatalogue(),
      ),
      openedAt: now,
      usedAt: now,
      subscriptions: new Map<string, Subscription>(),
      closing: new AbortController(),
    };
    this.#open = open;
    this.#ctx.emit("catalogue.direct", { peer: this.#self, asked: runningPeers() });
    this.#announceOwnFiles(open.service, open.closing.signal);
    this.#subscribeToAll(open);
    this.#closeWhenIdle(open);
    return open;
  }

  /** A restarted peer has a new actor, and therefore needs a new subscription. */
  #subscribeToAll(open: OpenIndex): void {
    for (const [peer, ref] of this.#directory.others()) {
      if (open.subscriptions.get(peer)?.ref.id === ref.id) continue;
      this.#subscribe(open, peer, ref, 0);
    }
  }

  /** Repeats the request after growing delays, until an announcement arrives. */
  #subscribe(open: OpenIndex, peer: string, ref: PeerRef, retries: number): void {
    const subscription = { ref, cancel: new AbortController(), answered: false };
    open.subscriptions.get(peer)?.cancel.abort();
    open.subscriptions.set(peer, subscription);
    const { signal } = subscription.cancel;
    // Ignore the failure, which means that the peer exited or disconnected. If the peer returns, it
    // has a new ref and gets a new subscription.
    ref.with({ timeout: Infinity, signal }).ask.subscribe(this.#self).catch(() => {});
    // Subscribe again if no announcement arrives, because simulated message loss may have dropped
    // the request.
    const delayMs = backoffDelay(RESUBSCRIBE_DELAYS, retries, () => this.#ctx.random.next());
    this.#ctx.after(delayMs, () => {
      if (subscription.answered || signal.aborted || this.#directory.get(peer)?.id !== ref.id) {
        return;
      }
      this.#subscribe(open, peer, ref, retries + 1);
    });
  }

  #closeWhenIdle(open: OpenIndex): void {
    if (this.#open !== open) return;
    const left = open.usedAt + IDLE_TIMEOUT_MS - this.#ctx.clock.now();
    if (left < 1) this.#close();
    else this.#ctx.after(left, () => this.#closeWhenIdle(open));
  }

  #close(): void {
    this.#open?.closing.abort();
    for (const { cancel } of this.#open?.subscriptions.values() ?? []) cancel.abort();
    this.#open?.service[Symbol.dispose]();
    this.#open = undefined;
  }
}
