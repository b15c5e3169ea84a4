// Finds the link faults whose `only` matched no message of the cluster.

import type { SystemEvent } from "../../../actors/mod.ts";
import type { FiredFault } from "../../core/results/run_result.ts";
import { listDirections } from "../../core/faults/link_directions.ts";
import type { NoteDraft } from "../../core/notes/run_notes.ts";

export const UNMATCHED: NoteDraft = {
  kind: "unmatched",
  text: 'matched no message. "who" selects the senders: the tracker sends "heartbeat", a ' +
    'candidate "vote", and a downloader "chunk". Change "who", or remove "only" to affect file data.',
};

/** Compares the messages of a run with its link faults. */
export class SelectedMessages {
  readonly #fired: () => readonly FiredFault[];
  /** The number of fired faults that have been read. */
  #readCount = 0;
  /** The IDs of the planned faults of which any injection has matched. */
  readonly #matched = new Set<string>();
  /** The injections of the other planned faults with `only`. */
  #waiting: FiredFault[] = [];

  constructor(fired: () => readonly FiredFault[]) {
    this.#fired = fired;
  }

  /** @param t the time of the event, in milliseconds since the start of the run */
  observe({ kind, data }: SystemEvent, t: number): void {
    if (kind !== "message.sent") return;
    this.#readNewFaults();
    for (const fault of this.#waiting) {
      if (t < fault.at || t > (fault.undoneAt ?? Infinity) || !covers(fault, data)) continue;
      this.#matched.add(fault.planned);
      this.#waiting = this.#waiting.filter(({ planned }) => planned !== fault.planned);
    }
  }

  /**
   * Returns IDs of planned faults.
   *
   * @param hasBundles whether bundles may have been requested, which match `chunk` without an event
   */
  listUnmatched(hasBundles: boolean): string[] {
    this.#readNewFaults();
    return this.#waiting
      .filter((fault) => fault.failed === undefined && !(hasBundles && selects(fault, "chunk")))
      .map(({ planned }) => planned);
  }

  #readNewFaults(): void {
    const fired = this.#fired();
    while (this.#readCount < fired.length) {
      const fault = fired[this.#readCount++]!;
      const isSelective = fault.verb === "link" && fault.with["only"] !== undefined;
      if (isSelective && !this.#matched.has(fault.planned)) this.#waiting.push(fault);
    }
  }
}

function selects({ with: { only } }: FiredFault, message: unknown): boolean {
  return [only].flat().includes(message);
}

function covers(fault: FiredFault, { message, peer, to }: SystemEvent["data"]): boolean {
  if (!selects(fault, message)) return false;
  const others = fault.with["to"] as readonly string[];
  return listDirections([fault.peers, others], fault.with["both"] === true)
    .some(([senders, receivers]) =>
      senders.includes(String(peer)) && receivers.includes(String(to))
    );
}
