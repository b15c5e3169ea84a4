// Counts the chunks that a peer has sent, and how many of their buffers left it without a copy.

import type { PeerStatus } from "./reports.ts";

/** Observes the buffers of a peer's replies. Sending a transferred buffer sets its length to 0. */
export class SentChunks {
  #chunks = 0;
  /** The buffers that were not detached at the last count, because their reply was not sent yet. */
  #attached: ArrayBuffer[] = [];

  /** Counts the buffer that `reply` resolves with. Returns `reply`. */
  track<T extends { readonly buffer: ArrayBuffer }>(reply: Promise<T>): Promise<T> {
    reply.then(({ buffer }) => {
      this.#chunks++;
      this.#forgetDetached();
      this.#attached.push(buffer);
    }, () => {});
    return reply;
  }

  /** Returns `undefined` until the first chunk is sent. */
  count(): PeerStatus["sent"] {
    if (this.#chunks === 0) return undefined;
    this.#forgetDetached();
    return { chunks: this.#chunks, detached: this.#chunks - this.#attached.length };
  }

  #forgetDetached(): void {
    this.#attached = this.#attached.filter(({ byteLength }) => byteLength > 0);
  }
}
