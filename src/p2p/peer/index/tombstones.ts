// A peer's records of deleted files (tombstones), both from its own shared folders and from the
// remote folders that it keeps in sync.

import type { Clock } from "../../../actors/mod.ts";
import { isExpired, type Origin, type Tombstone, TombstoneSet } from "../../sharing/mod.ts";

interface TombstoneListener {
  /** @param isOwn whether the file was deleted from one of this peer's own shared folders */
  added(tombstone: Tombstone, isOwn: boolean): void;
  /** Called when a deleted file turns out to exist. Its tombstone must be erased from disk. */
  revoked(): void;
}

/** A peer's tombstones. Each is kept for `TOMBSTONE_RETENTION_MS` after the deletion. */
export class Tombstones {
  readonly #set = new TombstoneSet();
  readonly #own = new WeakSet<Tombstone>();
  readonly #clock: Clock;
  readonly #listener: TombstoneListener;

  constructor(clock: Clock, listener: TombstoneListener) {
    this.#clock = clock;
    this.#listener = listener;
  }

  get(name: string): readonly Tombstone[] {
    return this.#set.get(name).filter((tombstone) => !this.#isExpired(tombstone));
  }

  all(): Tombstone[] {
    return [...this.#set.values()].filter((tombstone) => !this.#isExpired(tombstone));
  }

  /** Returns whether the file was deleted from one of this peer's own shared folders. */
  isOwn(tombstone: Tombstone): boolean {
    return this.#own.has(tombstone);
  }

  /** Adds, stores and announces a tombstone. Returns `false` if it is expired or already known. */
  add(tombstone: Tombstone, isOwn: boolean = false): boolean {
    const isNew = this.restore(tombstone, isOwn);
    if (isNew) this.#listener.added(tombstone, isOwn);
    return isNew;
  }

  /** Does not notify the listener. Returns `false` if the tombstone is expired or already known. */
  restore(tombstone: Tombstone, isOwn: boolean): boolean {
    this.#set.evictExpired(this.#clock.wall());
    if (this.#isExpired(tombstone) || !this.#set.add(tombstone)) return false;
    if (isOwn) this.#own.add(tombstone);
    return true;
  }

  /** For a version that its owner still shares. Returns whether any tombstones were removed. */
  revoke(name: string, origin: Origin | undefined): boolean {
    const wasCovered = this.#set.revoke(name, origin);
    if (wasCovered) this.#listener.revoked();
    return wasCovered;
  }

  #isExpired(tombstone: Tombstone): boolean {
    return isExpired(tombstone, this.#clock.wall());
  }
}
