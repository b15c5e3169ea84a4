// A map for entries that are added and removed all the time, such as pending calls.

/** The minimum number of insertions between two renewals. */
const RENEWAL_INTERVAL = 1_024;

/**
 * Once a `Map` is in V8's old generation, each rehash allocates its next table there too. The
 * discarded tables keep their former values alive until a full collection, so short-lived values
 * are copied and promoted. This class regularly replaces its `Map` with a young one.
 */
export class TransientMap<K, V> {
  #map = new Map<K, V>();
  #insertions = 0;
  /** The number of running iterations, which a renewal would leave on an outdated map. */
  #iterations = 0;

  get size(): number {
    return this.#map.size;
  }

  has(key: K): boolean {
    return this.#map.has(key);
  }

  get(key: K): V | undefined {
    return this.#map.get(key);
  }

  set(key: K, value: V): void {
    // A large map is rarely copied, so that an insertion takes constant time on average.
    const isDue = ++this.#insertions > RENEWAL_INTERVAL + 16 * this.#map.size;
    if (isDue && this.#iterations === 0) {
      this.#map = new Map(this.#map);
      this.#insertions = 0;
    }
    this.#map.set(key, value);
  }

  delete(key: K): boolean {
    return this.#map.delete(key);
  }

  clear(): void {
    this.#map.clear();
  }

  *keys(): Generator<K> {
    for (const [key] of this) yield key;
  }

  *values(): Generator<V> {
    for (const [, value] of this) yield value;
  }

  *[Symbol.iterator](): Generator<[K, V]> {
    this.#iterations++;
    try {
      yield* this.#map;
    } finally {
      this.#iterations--;
    }
  }
}
