// Counter-based random numbers, so that adding or removing one random choice changes no other.

import { FNV_BASIS, hash, mix } from "../actors/random.ts";

/**
 * A counter-based random number generator: the nth number depends only on the key and on n. Each
 * link or disk indexes the numbers by its own message or write count, so removing one fault does
 * not change any other random choice.
 *
 * @example
 * ```ts
 * const draws = new Draws("42/link/a>b");
 * draws.at(7, LOSS) === new Draws("42/link/a>b").at(7, LOSS); // true, whatever was generated before
 * ```
 */
export class Draws {
  /** The halves of the key's hash, as signed 32-bit integers, which need no heap allocation. */
  readonly #high: number;
  readonly #low: number;

  /** @param key the simulation's seed and the user of the numbers, as in `42/link/a>b` */
  constructor(key: string) {
    this.#high = hash(key, FNV_BASIS) | 0;
    this.#low = hash(key, 0x01b3c5d7) | 0;
  }

  /**
   * Returns a random number in [0, 1) that is determined by the key, `counter` (a non-negative
   * integer) and `purpose` (an integer from 0 to 255).
   */
  at(counter: number, purpose: number): number {
    const n = Math.imul(counter, 0x9e3779b1) ^ Math.imul(purpose + 1, 0x85ebca77);
    const a = mix(this.#high ^ n);
    const b = mix(((this.#low + Math.imul(counter | 0, 0xc2b2ae3d)) | 0) + (a | 0) + purpose);
    // Combine 21 and 32 random bits into the 53 bits of precision of a double.
    return ((a >>> 11) * 0x1_0000_0000 + b) / 0x20_0000_0000_0000;
  }
}
