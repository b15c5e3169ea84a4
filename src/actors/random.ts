// A seeded pseudorandom number generator with independent named streams, and its hash functions.

/**
 * A seeded pseudorandom number generator. The same seed always produces the same sequence. It is
 * not cryptographically secure.
 */
export interface Random {
  /** Returns a number from 0 (inclusive) to 1 (exclusive). */
  next(): number;
  /** Returns an integer from 0 (inclusive) to `below` (exclusive). */
  below(below: number): number;
  /** Returns a string of `length` lowercase hexadecimal digits. */
  hex(length: number): string;
  /**
   * Returns an independent generator derived from this generator and `name`. Using either generator
   * does not affect the other's sequence.
   */
  stream(name: string): Random;
}

/**
 * Creates a pseudorandom number generator from a seed. Each generated value depends only on the
 * seed, the name passed to `stream()`, and the number of values that the stream has already
 * generated.
 *
 * @example
 * ```ts
 * import { keyedRandom } from "troupe/actor";
 * const random = keyedRandom(42).stream("peer-1");
 * random.below(6); // the same in every run
 * ```
 */
export function keyedRandom(seed: number | string): Random {
  const text = String(seed);
  return new KeyedRandom(hash(text, FNV_BASIS ^ 0x9e3779b9), hash(text, FNV_BASIS ^ 0x7f4a7c15));
}

class KeyedRandom implements Random {
  #high: number;
  #low: number;
  #count = 0;

  constructor(high: number, low: number) {
    this.#high = high;
    this.#low = low;
  }

  /** Generates the next 32 random bits from the seed and the counter. */
  #draw(): number {
    const n = this.#count++;
    const a = mix(this.#high ^ Math.imul(n, 0x9e3779b1));
    return mix((a + this.#low + n) | 0);
  }

  next(): number {
    // Combine 21 and 32 random bits to fill the 53-bit significand of a double.
    const high = this.#draw() >>> 11;
    return (high * 0x1_0000_0000 + this.#draw()) / 0x20_0000_0000_0000;
  }

  below(below: number): number {
    return Math.floor(this.next() * below);
  }

  hex(length: number): string {
    let text = "";
    while (text.length < length) text += this.#draw().toString(16).padStart(8, "0");
    return text.slice(0, length);
  }

  stream(name: string): Random {
    return new KeyedRandom(hash(name, FNV_BASIS ^ this.#high), hash(name, FNV_BASIS ^ this.#low));
  }
}

// The results of `hash()` and `mix()` must never change. They decide the stored shard of each durable
// key, and the replica that owns each shard, on which all releases must agree.
// `test/keys/replicas/table.test.ts` pins them.

/** The offset basis of the 32-bit FNV-1a hash. */
export const FNV_BASIS = 0x811c9dc5;

/** A 32-bit FNV-1a hash over UTF-16 code units, followed by {@linkcode mix}. */
export function hash(text: string, basis: number): number {
  let h = basis;
  for (let i = 0; i < text.length; i++) h = Math.imul(h ^ text.charCodeAt(i), 0x01000193);
  return mix(h);
}

/** Applies the Murmur3 finalizer, so that every input bit affects every output bit. */
export function mix(h: number): number {
  h ^= h >>> 16;
  h = Math.imul(h, 0x85ebca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}
