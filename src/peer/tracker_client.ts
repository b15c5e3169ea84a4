import type { FindAnswer, PageAnswer, PeerRef } from "./protocol.ts";
import type { TrackerService } from "./tracker_service.ts";

/** The questions that a tracker answers, whether it is this peer or another one. */
export interface TrackerClient {
  readonly epoch: number;
  find(query: string): FindAnswer | Promise<FindAnswer>;
  /** The files after the name `after`; only those whose names begin with `prefix`. */
  page(after: string, prefix?: string): PageAnswer | Promise<PageAnswer>;
  /** The ids of the peers that have the file, or a part of it. */
  holders(fileId: string): string[] | Promise<string[]>;
  /** A number that grows whenever an answer may have become another. */
  changes(): number | Promise<number>;
}

/** This peer is the tracker. */
export class OwnTracker implements TrackerClient {
  readonly service: TrackerService;
  readonly epoch: number;

  constructor(service: TrackerService, epoch: number) {
    this.service = service;
    this.epoch = epoch;
  }

  find(query: string): FindAnswer {
    return this.service.find(query);
  }

  page(after: string, prefix?: string): PageAnswer {
    return this.service.page(after, prefix);
  }

  holders(fileId: string): string[] {
    return this.service.holders(fileId);
  }

  changes(): number {
    return this.service.changes;
  }
}

/** Another peer is. Each question names the epoch that it is for, so that no former tracker answers. */
export class OtherTracker implements TrackerClient {
  readonly ref: PeerRef;
  readonly id: string;
  readonly epoch: number;

  constructor(ref: PeerRef, id: string, epoch: number) {
    this.ref = ref;
    this.id = id;
    this.epoch = epoch;
  }

  find(query: string): Promise<FindAnswer> {
    return this.ref.ask.find(this.epoch, query);
  }

  page(after: string, prefix?: string): Promise<PageAnswer> {
    return prefix === undefined
      ? this.ref.ask.page(this.epoch, after)
      : this.ref.ask.page(this.epoch, after, prefix);
  }

  holders(fileId: string): Promise<string[]> {
    return this.ref.ask.holders(this.epoch, fileId);
  }

  changes(): Promise<number> {
    return this.ref.ask.changes(this.epoch);
  }
}

/** The tracker as a peer that announces its files sees it. */
export type Tracker = OwnTracker | OtherTracker;
