// Reads the load of a cluster's peers during a run.

import {
  createLoadTable,
  type LoadTable,
  readBusyTimes,
  takeLongestWaits,
} from "../../actors/runtime/core/thread_load.ts";
import { peerName } from "../../p2p/peer/mod.ts";

/** All times are on the cluster's clock. */
export class PeerLoad {
  /** The table that the peers' threads write. */
  readonly table: LoadTable;
  readonly #peers: readonly string[];
  #start = 0;
  #busyAtStart: readonly number[] = [];

  constructor(peers: readonly string[]) {
    this.#peers = peers;
    this.table = createLoadTable(peers.map(peerName));
  }

  /** Discards the load from before the run, such as that of the first election. */
  begin(now: number): void {
    this.#start = now;
    this.#busyAtStart = readBusyTimes(this.table, now);
    takeLongestWaits(this.table);
  }

  /** Returns the fraction of the run so far in which each peer was busy. */
  readBusyShares(now: number): Record<string, number> {
    const elapsedMs = Math.max(now - this.#start, Number.MIN_VALUE);
    // A real thread reports work when it is done, so some of it may predate the run.
    const toShare = (ms: number, i: number): number =>
      Math.min(1, Math.max(0, ms - this.#busyAtStart[i]!) / elapsedMs);
    return this.#byPeer(readBusyTimes(this.table, now).map(toShare));
  }

  /** Returns the longest wait of each peer in milliseconds. Call it once, at the end of the run. */
  takeWaits(): Record<string, number> {
    return this.#byPeer(takeLongestWaits(this.table));
  }

  #byPeer(values: readonly number[]): Record<string, number> {
    return Object.fromEntries(this.#peers.map((peer, i) => [peer, values[i]!]));
  }
}
