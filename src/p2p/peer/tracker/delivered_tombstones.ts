// Remembers which deletions a tracker has received, so that a reconnection does not repeat them.

import type { Tombstone } from "../../sharing/mod.ts";

/**
 * The tombstones that the latest tracker has confirmed. Only its receipt proves that it still has
 * them, because a tracker that has lost its disk can return with the same peer ID and epoch.
 */
export class DeliveredTombstones {
  #receipt: string | undefined;
  #tombstones = new WeakSet<Tombstone>();

  /** Records the reply to a page. A new or missing receipt voids all confirmations. */
  confirm(receipt: string | undefined, tombstones: readonly Tombstone[] = []): void {
    if (receipt !== undefined && receipt === this.#receipt) {
      for (const tombstone of tombstones) this.#tombstones.add(tombstone);
    } else {
      this.#receipt = receipt;
      this.#tombstones = new WeakSet();
    }
  }

  /** Returns those of `tombstones` that the sender of the latest reply may lack. */
  listMissing(tombstones: readonly Tombstone[]): Tombstone[] {
    return tombstones.filter((tombstone) => !this.#tombstones.has(tombstone));
  }
}
