// The pseudorandom contents of the files that a run's peers share.

import { haveSameBytes } from "../../actors/codec/buffers.ts";
import { keyedRandom } from "../../actors/mod.ts";
import type { GeneratedContent } from "../../simulation/mod.ts";

const BLOCK_BYTES = 2 ** 16;

/** The most recently generated block of any file. */
const words = new Int32Array(BLOCK_BYTES / 4);
const blockBytes = new Uint8Array(words.buffer);

/**
 * `length` pseudorandom bytes (xorshift32) that depend only on a seed and a file name. The bytes are
 * generated again whenever they are needed, so that a run does not keep them in memory.
 */
export class GeneratedFile implements GeneratedContent {
  readonly length: number;
  /** The generator's state at the start of each block that has been reached so far. */
  readonly #states: number[];

  constructor(seed: string, name: string, length: number) {
    this.length = length;
    this.#states = [keyedRandom(seed).stream(`content of ${name}`).below(2 ** 32) || 1];
  }

  read(into: Uint8Array, position: number): void {
    for (let done = 0; done < into.length;) {
      const at = position + done;
      const offset = at % BLOCK_BYTES;
      const part = this.#generate(Math.floor(at / BLOCK_BYTES))
        .subarray(offset, offset + into.length - done);
      if (part.length === 0) throw new RangeError(`Cannot read beyond byte ${this.length}`);
      into.set(part, done);
      done += part.length;
    }
  }

  /** Generates the contents in parts of at most `partBytes`. */
  *parts(partBytes: number): Iterable<Uint8Array> {
    for (let position = 0; position < this.length; position += partBytes) {
      const part = new Uint8Array(Math.min(partBytes, this.length - position));
      this.read(part, position);
      yield part;
    }
  }

  /** Returns whether `parts`, one after the other, are exactly the contents of this file. */
  async equals(parts: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<boolean> {
    let position = 0;
    for await (const part of parts) {
      if (position + part.length > this.length) return false;
      const expected = new Uint8Array(part.length);
      this.read(expected, position);
      if (!haveSameBytes(part, expected)) return false;
      position += part.length;
    }
    return position === this.length;
  }

  /** Returns the bytes of a block, which are valid until any file generates its next block. */
  #generate(index: number): Uint8Array {
    while (this.#states.length <= index) this.#generate(this.#states.length - 1);
    const length = Math.min(BLOCK_BYTES, this.length - index * BLOCK_BYTES);
    this.#states[index + 1] = fillWords(Math.ceil(length / 4), this.#states[index]!);
    return blockBytes.subarray(0, length);
  }
}

/** Generates the first `count` of `words`, and returns the generator's next state. */
function fillWords(count: number, start: number): number {
  let state = start | 0;
  for (let i = 0; i < count; i++) {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    words[i] = state;
  }
  return state;
}
