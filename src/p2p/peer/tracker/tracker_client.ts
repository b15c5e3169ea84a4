// Sends queries and announcements to one tracker.

import type { Links, Send, Target } from "../link/links.ts";
import { REQUEST_LABELS } from "../link/open_requests.ts";
import { QUERY_TIMEOUT_MS } from "../link/timing.ts";
import type { ChangePage, FindAnswer, PageAnswer, PeerRef } from "../protocol.ts";
import type { ListingPage, PageReader, Position } from "./read_ahead.ts";
import type { TrackerService } from "./tracker_service.ts";

export interface PageReaders {
  readonly files: PageReader<PageAnswer>;
  readonly changes: PageReader<ChangePage>;
}

interface RemoteTrackerOptions {
  readonly readers?: PageReaders;
  /** The milliseconds by which the election timers lengthen the wait for a reply. Default: 0. */
  readonly allowanceMs?: number;
}

/** The queries that a tracker answers, whether the tracker is this peer or another peer. */
export interface TrackerClient {
  readonly epoch: number;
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
  readonly #links: Links;
  readonly #replaced: AbortSignal;
  readonly #readers: PageReaders | undefined;
  readonly #allowanceMs: number;

  /** @param replaced aborts the open requests when this peer no longer uses the tracker */
  constructor(
    ref: PeerRef,
    id: string,
    epoch: number,
    links: Links,
    replaced: AbortSignal,
    { readers, allowanceMs = 0 }: RemoteTrackerOptions = {},
  ) {
    this.ref = ref;
    this.id = id;
    this.epoch = epoch;
    this.#links = links;
    this.#replaced = replaced;
    this.#readers = readers;
    this.#allowanceMs = allowanceMs;
  }

  /** Several pages in flight help only with a tracker on another machine. */
  get isOnOtherMachine(): boolean {
    return this.#links.isRemote(this.id);
  }

  get isReplaced(): boolean {
    return this.#replaced.aborted;
  }

  /** Sends a request that may be large, such as an announcement. */
  request<T>(send: Send<T>): Promise<T> {
    return this.#links.query(this.id, this.ref, send, {
      signal: this.#replaced,
      silenceMs: QUERY_TIMEOUT_MS + this.#allowanceMs,
      isLarge: true,
    });
  }

  #query<T>(send: Send<T>): Promise<T> {
    return this.#links.query(this.id, this.ref, send, {
      signal: this.#replaced,
      silenceMs: this.#links.floorsOf(this.id).queryMs + this.#allowanceMs,
      label: REQUEST_LABELS.trackerQuery,
    });
  }

  find(query: string): Promise<FindAnswer> {
    return this.#query((ref) => ref.ask.find(this.epoch, query));
  }

  page(after: string): Promise<PageAnswer> {
    return this.#readPage(
      this.#readers?.files,
      "",
      after,
      (ref, ...position) => ref.ask.page(this.epoch, ...position),
    );
  }

  changesSince(prefix: string, cursor: string): Promise<ChangePage> {
    return this.#readPage(
      this.#readers?.changes,
      prefix,
      cursor,
      (ref, ...position) => ref.ask.changesSince(this.epoch, prefix, ...position),
    );
  }

  #readPage<P extends ListingPage>(
    reader: PageReader<P> | undefined,
    prefix: string,
    cursor: string,
    ask: (ref: Target, ...position: Position) => Promise<P>,
  ): Promise<P> {
    const request = (...position: Position): Promise<P> =>
      this.#query((ref) => ask(ref, ...position));
    if (reader === undefined || !this.isOnOtherMachine) return request(cursor);
    return reader.read(`${this.epoch} ${prefix}`, cursor, request);
  }

  holders(fileId: string): Promise<string[]> {
    return this.#query((ref) => ref.ask.holders(this.epoch, fileId));
  }
}

/** The receiver of a peer's announcements: the peer's own tracker service or another peer. */
export type Tracker = TrackerService | RemoteTracker;
