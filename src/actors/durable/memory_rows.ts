// The rows of one `keyed()` child in memory, for simulations.

import type { StateRow } from "./records.ts";
import type { KeyAlarm } from "./table.ts";

export class MemoryRows {
  readonly #rows = new Map<string, StateRow>();
  readonly #alarms: KeyAlarm[] = [];

  load(key: string): StateRow | undefined {
    return this.#rows.get(key);
  }

  save(key: string, row: StateRow | undefined): void {
    const alarms = this.#alarms;
    const [old, alarm] = [this.load(key)?.alarm ?? null, row?.alarm ?? null];
    if (old !== null) alarms.splice(findPosition(alarms, { key, alarm: old }), 1);
    if (alarm !== null) alarms.splice(findPosition(alarms, { key, alarm }), 0, { key, alarm });
    if (row === undefined) this.#rows.delete(key);
    else this.#rows.set(key, row);
  }

  listAlarms(from: KeyAlarm, limit: number): KeyAlarm[] {
    const start = findPosition(this.#alarms, from);
    return this.#alarms.slice(start, start + limit);
  }
}

/** Returns the index of the first of the sorted `alarms` that is not before `target`. */
function findPosition(alarms: readonly KeyAlarm[], target: KeyAlarm): number {
  let [low, high] = [0, alarms.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const { alarm, key } = alarms[middle] as KeyAlarm;
    if (alarm < target.alarm || alarm === target.alarm && key < target.key) low = middle + 1;
    else high = middle;
  }
  return low;
}
