// Announces a peer's files to the tracker and to the peers that ask for them directly.

import type { FileRecord, Tombstone } from "../../sharing/mod.ts";
import type { Announcer } from "./announcer.ts";
import type { Tracker } from "./tracker_client.ts";

/** Returns the receiver of announcements, or `undefined` while it is not reachable. */
type Receiver = () => Tracker | undefined;

/** Passes each change of the shared files to one {@linkcode Announcer} for each receiver. */
export class Announcers {
  readonly #create: (receiver: Receiver) => Announcer;
  readonly #toTracker: Announcer;
  readonly #toSubscribers = new Set<Announcer>();

  constructor(create: (receiver: Receiver) => Announcer, tracker: Receiver) {
    this.#create = create;
    this.#toTracker = create(tracker);
  }

  /** Announces all files and all later changes to `receiver`, until `signal` is aborted. */
  subscribe(receiver: Receiver, signal: AbortSignal): void {
    if (signal.aborted) return;
    const announcer = this.#create(() => signal.aborted ? undefined : receiver());
    this.#toSubscribers.add(announcer);
    signal.addEventListener("abort", () => this.#toSubscribers.delete(announcer), { once: true });
    void announcer.update();
  }

  note(name: string): void {
    this.#toTracker.note(name);
    for (const announcer of this.#toSubscribers) announcer.note(name);
  }

  queueRecords(records: readonly FileRecord[]): void {
    this.#toTracker.queueRecords(records);
    for (const announcer of this.#toSubscribers) announcer.queueRecords(records);
  }

  queueTombstone(tombstone: Tombstone): void {
    this.#toTracker.queueTombstone(tombstone);
    for (const announcer of this.#toSubscribers) announcer.queueTombstone(tombstone);
  }

  /** Announces all changes. Resolves when the tracker has them, without waiting for subscribers. */
  update(): Promise<void> {
    for (const announcer of this.#toSubscribers) void announcer.update();
    return this.#toTracker.update();
  }
}
