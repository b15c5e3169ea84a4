// The tells that one thread has posted to one actor in another thread, until they have begun.

import { TellLedger } from "../cell/tell_ledger.ts";
import type { TellEnvelope, TellRun } from "../codec/envelope.ts";
import type { ActorId } from "../ids.ts";
import type { NodeBase } from "./node_base.ts";

/** A record is trimmed when it has twice as many entries as after the last trim, plus this many. */
const TRIM_SLACK = 16;

type RecordEntry = TellEnvelope | TellRun;

export class TellRecord {
  readonly ledger: TellLedger;
  /** Oldest first. */
  readonly entries: RecordEntry[];
  /** Whether the receiver's thread is known to have the ledger. */
  hasLedger = false;
  lastIndex = 0;
  #trimsAt = TRIM_SLACK;

  constructor(ledger: Int32Array, entries: RecordEntry[] = []) {
    this.ledger = new TellLedger(ledger);
    this.entries = entries;
  }

  /** Adds a tell that has its `index`. */
  add(tell: TellEnvelope): void {
    if (this.entries.length >= this.#trimsAt) this.trim();
    const last = this.entries.at(-1);
    if (tell.name !== undefined) this.entries.push(tell);
    else if (last?.kind === "run" && continues(last, tell)) last.count++;
    else this.entries.push(toRun(tell));
  }

  /** Removes one tell, which may split a run. Returns whether the record had the tell. */
  remove(index: number): boolean {
    const { entries } = this;
    const at = entries.findLastIndex((entry) => (index - entry.index! | 0) >= 0);
    const entry = entries[at];
    if (entry === undefined || (indexAfter(entry) - index | 0) <= 0) return false;
    entries.splice(at, 1, ...entry.kind === "run" ? splitRun(entry, index) : []);
    return true;
  }

  /** Removes the tells that have begun, and returns the number of entries that remain. */
  trim(): number {
    const { ledger: { next }, entries } = this;
    const ahead = entries.findIndex((entry) => (indexAfter(entry) - next | 0) > 0);
    entries.splice(0, ahead < 0 ? entries.length : ahead);
    const [first] = entries;
    if (first?.kind === "run" && (next - first.index | 0) > 0) {
      first.count -= next - first.index | 0;
      first.index = next;
    }
    this.#trimsAt = 2 * entries.length + TRIM_SLACK;
    return entries.length;
  }
}

/** Leaves out the arguments of a tell. */
export function toRun(entry: RecordEntry): TellRun {
  if (entry.kind === "run") return entry;
  const { method, indirect, index } = entry;
  return { kind: "run", method, indirect, index: index!, count: 1 };
}

/** Reports each tell of `entry` as a dead letter. */
export function reportEntry(base: NodeBase, to: ActorId, entry: RecordEntry, why: string): void {
  const { method, count, indirect } = toRun(entry);
  for (let left = count; left > 0; left--) base.deadLetter(to, method, why, { indirect });
}

/** Returns the parts of `run` before and after the tell `index`. */
function splitRun(run: TellRun, index: number): TellRun[] {
  const before = { ...run, count: index - run.index | 0 };
  const after = { ...run, index: index + 1 | 0, count: run.count - before.count - 1 };
  return [before, after].filter(({ count }) => count > 0);
}

function continues(run: TellRun, { method, indirect, index }: TellEnvelope): boolean {
  return run.method === method && run.indirect === indirect && indexAfter(run) === index;
}

function indexAfter(entry: RecordEntry): number {
  return entry.index! + (entry.kind === "run" ? entry.count : 1) | 0;
}
