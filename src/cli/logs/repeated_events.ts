// Recognizes the copies of an event that concerns several peers, and so is in each of their logs.

import { LRUCache } from "lru-cache";
import type { LogLine } from "./log_line.ts";

/** Copies need not be adjacent, because a cluster writes its logs one after another. */
const REMEMBERED_LINES = 10_000;

export class RepeatedEvents {
  /** The peer in whose log each recent line appeared first. */
  readonly #firstPeers = new LRUCache<string, string>({ max: REMEMBERED_LINES });

  /** Processes the next line, and returns whether it has appeared in another peer's log. */
  add({ raw, peer }: LogLine): boolean {
    const firstPeer = this.#firstPeers.get(raw) ?? peer;
    this.#firstPeers.set(raw, firstPeer);
    return firstPeer !== peer;
  }
}
