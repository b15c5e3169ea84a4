// Records the searches that a run requests, through its workload or directly on the cluster.

import type { Cluster } from "../../p2p/cluster/mod.ts";
import type { Writable } from "../core/faults/fired_faults.ts";
import type { PeerInterval } from "../core/samples.ts";

/** The requested searches of a run, and their outcomes so far. */
export class SearchLog {
  readonly #now: () => number;
  readonly #all: PeerInterval[] = [];
  readonly #downPeers = new Set<string>();

  /** @param now returns the milliseconds since the start of the run */
  constructor(now: () => number) {
    this.#now = now;
  }

  get all(): readonly PeerInterval[] {
    return this.#all;
  }

  /** Makes the peers of `cluster` record their searches here, as `DownloadLog.observe` does. */
  observe(cluster: Cluster): void {
    cluster.on("peer.down", ({ data }) => void this.#downPeers.add(data.peer));
    cluster.on("peer.up", ({ data }) => void this.#downPeers.delete(data.peer));
    const peer = cluster.peer.bind(cluster);
    cluster.peer = (target) => {
      const handle = peer(target);
      const search = handle.search.bind(handle);
      handle.search = (query) => this.#record(handle.id, () => search(query));
      return handle;
    };
  }

  async #record<T>(peer: string, search: () => Promise<T>): Promise<T> {
    const wasDown = this.#downPeers.has(peer);
    const seen: Writable<PeerInterval> = { peer, from: this.#now() };
    this.#all.push(seen);
    try {
      const found = await search();
      seen.to = this.#now();
      return found;
    } catch (error) {
      // A peer that is not running has no user, so its failure says nothing about the cluster.
      if (wasDown) this.#all.splice(this.#all.lastIndexOf(seen), 1);
      else seen.failedAt = this.#now();
      throw error;
    }
  }
}
