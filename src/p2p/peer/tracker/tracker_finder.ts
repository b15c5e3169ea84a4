// Locates the current tracker, sends queries to it with retries, and detects its exit.

import {
  type ActorContext,
  ActorError,
  type ActorRef,
  type Clock,
  NoProcError,
} from "../../../actors/mod.ts";
import { toWordsQuery } from "../../sharing/mod.ts";
import type { PeerDirectory } from "../directory.ts";
import { NoTrackerError, NotTrackerError } from "../errors.ts";
import type { ChangePage, FindAnswer, PageAnswer, PeerProtocol, PeerRef } from "../protocol.ts";
import type { Send, SlowLinks } from "../slow_links.ts";
import type { DirectIndex } from "./direct_index.ts";
import type { TrackerService } from "./tracker_service.ts";
import type { Following } from "../../../distributed/voter/mod.ts";

/** How long a query waits for a tracker to respond. */
const TRACKER_TIMEOUT_MS = 5_000;
/** How long an incomplete answer is retried while a new tracker rebuilds its catalogue. */
const CATALOGUE_REBUILD_WAIT_MS = 2_000;
/** The interval between attempts if no change notification arrives. */
const RETRY_INTERVAL_MS = 50;

interface TrackerState {
  readonly following: Following | undefined;
  /** This peer's tracker service, or `undefined` unless this peer is the tracker. */
  readonly service: TrackerService | undefined;
  /** Whether this peer is the tracker and has a lease, during which no other can be elected. */
  readonly serving: boolean;
}

/** Routes queries to the current tracker, and waits for an election if there is none. */
export class TrackerFinder {
  readonly links: SlowLinks;
  readonly #clock: Clock;
  readonly #directory: PeerDirectory;
  readonly #self: string;
  readonly #getState: () => TrackerState;
  readonly #direct: DirectIndex | undefined;
  #waiting: (() => void)[] = [];

  /**
   * @param direct a private file index that answers queries while there is no tracker. Only peers
   * in a cluster that spans several machines have one.
   */
  constructor(
    clock: Clock,
    directory: PeerDirectory,
    links: SlowLinks,
    self: string,
    knowledge: () => TrackerState,
    direct?: DirectIndex,
  ) {
    this.links = links;
    this.#direct = direct;
    this.#clock = clock;
    this.#directory = directory;
    this.#self = self;
    this.#getState = knowledge;
  }

  /**
   * The tracker that receives announcements, even if it has no lease to answer queries yet.
   * `undefined` if the tracker or its ref is unknown.
   */
  get currentTracker(): Tracker | undefined {
    const { following, service } = this.#getState();
    if (following === undefined) return undefined;
    const { tracker, epoch } = following;
    if (tracker === this.#self) return service;
    const ref = this.#directory.get(tracker);
    return ref && new RemoteTracker(ref, tracker, epoch, this.links);
  }

  /** Waits at most `ms` milliseconds for a tracker to be known, and returns the tracker. */
  async waitForTracker(ms: number): Promise<Tracker | undefined> {
    const end = this.#clock.now() + ms;
    while (this.currentTracker === undefined && this.#clock.now() < end) {
      await this.#waitForChange();
    }
    return this.currentTracker;
  }

  /**
   * The target for queries right now: the tracker, or this peer's private file index if there is no
   * tracker. `undefined` if neither is available.
   */
  get now(): TrackerClient | undefined {
    const direct = this.#direct?.use();
    if (direct !== undefined) return direct;
    const tracker = this.currentTracker;
    return tracker instanceof RemoteTracker || this.#getState().serving ? tracker : undefined;
  }

  /** Call this method when the tracker or the set of peers has changed, to wake waiting queries. */
  changed(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const wake of waiting) wake();
  }

  /**
   * Searches the tracker's file index. While some peers have not announced their files, repeats the
   * search until `isFound` accepts the answer.
   *
   * @param isFound returns whether the answer contains the wanted file. By default, a file in an
   * owner's shared folder counts. A downloaded copy does not, because it may be outdated.
   * @throws NoTrackerError; BadMessageError if `query` is invalid
   */
  find(
    query: string,
    isFound: (answer: FindAnswer) => boolean = ({ found }) =>
      found.some(({ copy }) => copy !== true),
  ): Promise<FindAnswer> {
    return this.ask(
      `search ${query}`,
      (tracker) => tracker.find(query),
      (answer) => answer.missing.length === 0 || isFound(answer),
    );
  }

  /** Like {@linkcode find}, but lists the other matches after those of an exact name or file ID. */
  async findAll(query: string, isFound: (answer: FindAnswer) => boolean): Promise<FindAnswer> {
    const answer = await this.find(query, isFound);
    if (answer.by !== "name" && answer.by !== "id") return answer;
    const listed = new Set(answer.found.map(({ name }) => name));
    const { found } = await this.find(toWordsQuery(query), () => true);
    return {
      ...answer,
      found: [...answer.found, ...found.filter(({ name }) => !listed.has(name))],
    };
  }

  /**
   * Runs `question` against the tracker and returns the answer. If the tracker exits or steps down,
   * retries with its successor. An answer that `isFinal` rejects is requested again for up to 2 s.
   *
   * @throws NoTrackerError after 5 s; any other error that `question` throws
   */
  async ask<T>(
    what: string,
    question: (tracker: TrackerClient) => T | Promise<T>,
    isFinal: (answer: T) => boolean = () => true,
  ): Promise<T> {
    const began = this.#clock.now();
    let last: unknown;
    for (;;) {
      const tracker = this.now;
      // The timeout does not apply while this peer uses its own file index (`DirectIndex`) in place
      // of a tracker. That index can still answer, even if waiting for an unresponsive tracker has
      // used up the time.
      const directSince = this.#direct?.openedAt;
      if (directSince === undefined && this.#clock.now() >= began + TRACKER_TIMEOUT_MS) break;
      const rebuiltAt = Math.max(began, directSince ?? began) + CATALOGUE_REBUILD_WAIT_MS;
      if (tracker !== undefined) {
        try {
          const answer = await question(tracker);
          if (isFinal(answer) || this.#clock.now() > rebuiltAt) return answer;
        } catch (error) {
          if (!(error instanceof ActorError || error instanceof NotTrackerError)) throw error;
          // Do not retry if the query went to this peer's private file index. That index is local,
          // so the error cannot mean that a tracker was lost.
          if (directSince !== undefined) throw error;
          last = error;
        }
      }
      await this.#waitForChange();
    }
    throw new NoTrackerError(what, TRACKER_TIMEOUT_MS, last);
  }

  /**
   * Resolves at the next change notification or after the retry interval. The interval is needed
   * because no notification is sent when a new tracker obtains its lease and starts to answer
   * queries.
   */
  #waitForChange(): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer[Symbol.dispose]();
        resolve();
      };
      const timer = this.#clock.setTimeout(() => {
        this.#waiting = this.#waiting.filter((waiter) => waiter !== wake);
        resolve();
      }, RETRY_INTERVAL_MS);
      this.#waiting.push(wake);
    });
  }
}

/** The queries that a tracker answers, whether the tracker is this peer or another peer. */
export interface TrackerClient {
  find(query: string): FindAnswer | Promise<FindAnswer>;
  /** Returns one page of files in name order. The page starts after the file name `after`. */
  page(after: string): PageAnswer | Promise<PageAnswer>;
  /** Returns the next page of changes in the folder `prefix` since `cursor`. */
  changesSince(prefix: string, cursor: string): ChangePage | Promise<ChangePage>;
  /** Returns the IDs of the peers that have all or part of the file. */
  holders(fileId: string): string[] | Promise<string[]>;
}

/**
 * Queries the tracker on another peer. Each request includes the epoch, so that a former tracker
 * rejects it.
 */
export class RemoteTracker implements TrackerClient {
  readonly ref: PeerRef;
  readonly id: string;
  readonly epoch: number;
  readonly #query: <T>(send: Send<T>) => Promise<T>;

  constructor(ref: PeerRef, id: string, epoch: number, links: SlowLinks) {
    const query = <T>(send: Send<T>): Promise<T> => links.query(id, ref, send);
    this.#query = query;
    this.ref = ref;
    this.id = id;
    this.epoch = epoch;
  }

  find(query: string): Promise<FindAnswer> {
    return this.#query((ref) => ref.ask.find(this.epoch, query));
  }

  page(after: string): Promise<PageAnswer> {
    return this.#query((ref) => ref.ask.page(this.epoch, after));
  }

  changesSince(prefix: string, cursor: string): Promise<ChangePage> {
    return this.#query((ref) => ref.ask.changesSince(this.epoch, prefix, cursor));
  }

  holders(fileId: string): Promise<string[]> {
    return this.ref.ask.holders(this.epoch, fileId);
  }
}

/** The receiver of a peer's announcements: the peer's own tracker service or another peer. */
export type Tracker = TrackerService | RemoteTracker;

/** Requests that are never answered. They stay open until the caller cancels or the target exits. */
export const NEVER_ANSWERED_METHODS: readonly string[] = ["outlive", "subscribe"];

/**
 * Detects immediately that the current tracker has exited, so that an election can start without
 * waiting for a timeout (docs/election.md, row 27).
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
