// The choices of a download that a user's policy can replace.

import type { Swarm } from "./swarm.ts";

interface OfferedChunk {
  readonly index: number;
  readonly copies: number;
}

export interface DownloadPolicy {
  /** Returns the index of one of `chunks`, in place of the rarest chunk. */
  readonly chooseChunk: ((holder: string, chunks: readonly OfferedChunk[]) => number) | undefined;
  /** Whether to keep a second request at a slow holder, so that its policy can always choose it. */
  readonly staysInQueues: boolean;
  /** A sentence for the error of a request that never leaves a holder's upload queue. */
  readonly queueAdvice: string | undefined;
  /** Called whenever a request outlasts a timeout in the upload queue of `holder`. */
  onOverdueInQueue(holder: string): void;
  /** Called for each verified chunk. */
  onReceived(holder: string, bytes: number): void;
}

/** Lists the chunks among which a policy chooses. */
export class ChunkOffers {
  readonly #swarm: Swarm;
  readonly #count: number;
  /** The elements of earlier lists, by index. Few of them change between two requests. */
  #offered: (OfferedChunk | undefined)[] | undefined;

  constructor(swarm: Swarm, count: number) {
    this.#swarm = swarm;
    this.#count = count;
  }

  /** Returns the chunks in `todo` that `holder` may have, without the random rotation of `todo`. */
  list(holder: string, todo: ReadonlySet<number>): OfferedChunk[] {
    const { lacking } = this.#swarm;
    const holders = this.#swarm.members().length;
    const offered = this.#offered ??= Array.from({ length: this.#count });
    const isAvailable = new Uint8Array(this.#count);
    for (const index of todo) isAvailable[index] = 1;
    for (const index of this.#swarm.get(holder)!.lacks) isAvailable[index] = 0;
    const chunks: OfferedChunk[] = [];
    for (let index = 0; index < isAvailable.length; index++) {
      if (isAvailable[index] === 0) continue;
      const copies = holders - (lacking?.[index] ?? 0);
      if (offered[index]?.copies !== copies) offered[index] = Object.freeze({ index, copies });
      chunks.push(offered[index]!);
    }
    return chunks;
  }
}
