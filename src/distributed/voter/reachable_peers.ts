// Tracks which of the reachable peers can vote.

import type { Config } from "../election/mod.ts";
import { peerOf } from "./voter_id.ts";

/** Divides the reachable peers into voters and learners. */
export class ReachablePeers {
  readonly #list: () => Iterable<string>;
  /** Peers that have lost the record of their votes, and so cannot vote. */
  readonly #withoutRecord = new Set<string>();
  /** The peers of the latest voter set. Every peer classifies again whenever another starts. */
  #voting: { readonly config: Config; readonly peers: ReadonlySet<string> } | undefined;

  /** @param list returns the other peers that are reachable now */
  constructor(list: () => Iterable<string>) {
    this.#list = list;
  }

  /** Records whether `peer` has its vote record. Returns whether that is a change. */
  setHasRecord(peer: string, hasRecord: boolean): boolean {
    if (hasRecord !== this.#withoutRecord.has(peer)) return false;
    if (hasRecord) this.#withoutRecord.delete(peer);
    else this.#withoutRecord.add(peer);
    return true;
  }

  /** Returns the reachable learners under `config`, and the number of reachable peers that can vote. */
  classify(config: Config): { readonly learners: string[]; readonly voters: number } {
    if (this.#voting?.config !== config) {
      this.#voting = { config, peers: new Set(config.voters.map(peerOf)) };
    }
    const learners: string[] = [];
    let voters = 0;
    for (const peer of this.#list()) {
      if (!this.#voting.peers.has(peer)) learners.push(peer);
      else if (!this.#withoutRecord.has(peer)) voters++;
    }
    return { learners, voters };
  }
}
