// The table that replaces a `keyed()` child's SQLite database in a simulation.

import { type ActorId, type Disk, type DiskFile, nodeOf } from "../../mod.ts";
import type { StateRow } from "../../state/protocol.ts";
import type { KeyAlarm, StateTable } from "../../state/table.ts";
import type { SharedResources } from "../simulation/shared_resources.ts";

/** The file whose operations give the table the latency and the faults of its disk. */
const PLACEHOLDER_PATH = "/troupe_state";

/** The rows on each simulated disk, which outlives all actors and threads. */
const rowsByDisk = new WeakMap<object, { rows: Map<string, StateRow>; alarms: KeyAlarm[] }>();

/**
 * Opens the table of the `keyed()` child `name` on that child's `disk`. A save has two steps, and
 * is lost if its actor dies during the first.
 */
export async function openSimulatedTable(
  resources: SharedResources,
  name: string,
  disk: Disk,
): Promise<StateTable> {
  const stored = rowsByDisk.get(resources.disk(name)) ??
    { rows: new Map<string, StateRow>(), alarms: [] };
  rowsByDisk.set(resources.disk(name), stored);
  const { rows, alarms } = stored;
  const mode = await disk.stat(PLACEHOLDER_PATH) === undefined ? "create" : "write";
  const file: DiskFile = await disk.open(PLACEHOLDER_PATH, mode);
  const byte = new Uint8Array(1);
  return {
    load: (key) => file.read(byte, 0).then(() => rows.get(key)),
    async save(key, row, _epoch, writer) {
      await file.write(byte, 0);
      if (writer && !isAlive(resources, writer)) throw new Error("the write was lost in a crash");
      const [old, alarm] = [rows.get(key)?.alarm ?? null, row?.alarm ?? null];
      if (old !== null) alarms.splice(findPosition(alarms, { key, alarm: old }), 1);
      if (alarm !== null) alarms.splice(findPosition(alarms, { key, alarm }), 0, { key, alarm });
      if (row === undefined) rows.delete(key);
      else rows.set(key, row);
      await file.sync();
    },
    async listAlarms(from, limit) {
      await file.read(byte, 0);
      const start = findPosition(alarms, from);
      return alarms.slice(start, start + limit);
    },
  };
}

function isAlive(resources: SharedResources, id: ActorId): boolean {
  const loop = resources.loop(nodeOf(id));
  return loop?.alive === true && (loop.actors?.cell(id)?.state ?? "dead") !== "dead";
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
