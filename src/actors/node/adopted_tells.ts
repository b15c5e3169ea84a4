// The main thread's records of the tells whose senders' threads have exited. A receiver passes on or
// reports such tells itself, so the records matter only if its thread exits before it has done that.

import type { HandedRecord } from "../codec/envelope.ts";
import { type ActorId, isOn, type NodeId } from "../ids.ts";
import type { NodeBase } from "./node_base.ts";
import { reportEntry, TellRecord } from "./tell_record.ts";

export class AdoptedTells {
  readonly #base: NodeBase;
  /** The receiver of each record. */
  readonly #records = new Map<TellRecord, ActorId>();
  /** At this number of records, those whose tells have all begun are removed. */
  #trimsAt = 0;

  constructor(base: NodeBase) {
    this.#base = base;
  }

  adopt({ to, ledger, entries }: HandedRecord): void {
    const record = new TellRecord(ledger, entries);
    if (this.#base.endOf(to) && !this.#base.isLeaving(to)) {
      return this.#report(record, to, "lost");
    }
    if (this.#records.size >= this.#trimsAt) this.#trim();
    this.#records.set(record, to);
  }

  /** Reports the tells that the actors of the exited thread `node` have not dealt with. */
  reportLosses(node: NodeId, why: string): void {
    for (const [record, to] of this.#records) {
      if (!isOn(to, node)) continue;
      this.#records.delete(record);
      this.#report(record, to, why);
    }
  }

  #report(record: TellRecord, to: ActorId, why: string): void {
    record.trim();
    for (const entry of record.entries) reportEntry(this.#base, to, entry, why);
  }

  #trim(): void {
    for (const record of this.#records.keys()) {
      if (record.trim() === 0) this.#records.delete(record);
    }
    this.#trimsAt = 2 * this.#records.size;
  }
}
