// Lists the chunks among which a policy chooses.

import type { OfferedChunk } from "./download_policy.ts";
import type { Swarm } from "./swarm.ts";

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
