// A bounded collection of tombstones (records of deleted files). It keeps the latest tombstone for
// each combination of file name and shared folder.

import { LargeMap } from "../../../actors/util/large_collections.ts";
import { DAY_MS, MAX_TOMBSTONES, TOMBSTONE_RETENTION_MS } from "../limits.ts";
import { EvictionOrder } from "./eviction_order.ts";
import { isSameShare, type Origin, type Tombstone, tombstoneCovers } from "./record.ts";

/** The number of tombstones that are evicted together when the collection is full. */
const EVICTION_BATCH = 500;

const NONE: readonly Tombstone[] = [];

/** Returns whether a tombstone is past its retention period at the wall-clock time `now`. */
export function isExpired({ deletedAt }: Tombstone, now: number): boolean {
  return now - deletedAt > TOMBSTONE_RETENTION_MS;
}

/** Holds up to {@linkcode MAX_TOMBSTONES} tombstones, and evicts the oldest deletions first. */
export class TombstoneSet {
  readonly #byName = new LargeMap<readonly Tombstone[]>();
  readonly #all = new Set<Tombstone>();
  readonly #onEvicted: ((name: string) => void) | undefined;
  /** The day, counted from the Unix epoch, on which expired tombstones were last evicted. */
  #expiredOn: number | undefined;
  /** Created when the set is full, which most sets never are. */
  #order: EvictionOrder | undefined;

  /** @param onEvicted called with the name of each tombstone that expires or makes room */
  constructor(onEvicted?: (name: string) => void) {
    this.#onEvicted = onEvicted;
  }

  get size(): number {
    return this.#all.size;
  }

  /** Returns all tombstones in the order of arrival. */
  values(): IterableIterator<Tombstone> {
    return this.#all.values();
  }

  /** Returns one tombstone for each shared folder from which `name` was deleted. */
  get(name: string): readonly Tombstone[] {
    return this.#all.size === 0 ? NONE : this.#byName.get(name) ?? NONE;
  }

  /** Returns `false` if the set has the same or a later deletion from the same shared folder. */
  add(tombstone: Tombstone): boolean {
    const { name, origin } = tombstone;
    const known = this.get(name);
    if (known.some((other) => tombstoneCovers(other, origin))) return false;
    for (const older of known) if (isSameShare(older.origin, origin)) this.delete(older);
    if (this.#all.size >= MAX_TOMBSTONES) this.#evict();
    this.#byName.set(name, [...this.get(name), tombstone]);
    this.#all.add(tombstone);
    this.#order?.onAdded(tombstone);
    return true;
  }

  /**
   * Removes the tombstones that wrongly mark the version `origin` of `name` as deleted. Returns
   * whether any were removed.
   *
   * Call this method if the owner still shares that version. This happens if the owner crashed
   * before it stored the deletion, and the user then restored the file.
   */
  revoke(name: string, origin: Origin | undefined): boolean {
    const known = this.get(name);
    if (known === NONE) return false;
    const wrong = known.filter((tombstone) => tombstoneCovers(tombstone, origin));
    for (const tombstone of wrong) this.delete(tombstone);
    return wrong.length > 0;
  }

  delete(tombstone: Tombstone): void {
    const { name } = tombstone;
    const others = this.get(name).filter((other) => other !== tombstone);
    if (others.length > 0) this.#byName.set(name, others);
    else this.#byName.delete(name);
    if (this.#all.delete(tombstone)) this.#order?.onDeleted(tombstone);
    if (this.#order?.isOutdated) this.#order = undefined;
  }

  /**
   * Evicts the tombstones that are past their retention period. Does nothing if it already ran on
   * the same day.
   *
   * @param now the current time in milliseconds since the Unix epoch
   */
  evictExpired(now: number): void {
    const today = Math.floor(now / DAY_MS);
    if (this.#expiredOn === today) return;
    this.#expiredOn = today;
    for (const tombstone of this.#all) {
      if (!isExpired(tombstone, now)) continue;
      this.delete(tombstone);
      this.#onEvicted?.(tombstone.name);
    }
  }

  #evict(): void {
    this.#order ??= new EvictionOrder(this.#all);
    for (const oldest of this.#order.take(EVICTION_BATCH)) {
      this.delete(oldest);
      this.#onEvicted?.(oldest.name);
    }
  }
}
