// The table that replaces a `keyed()` child's SQLite database in a simulation.

import { type ActorId, type Disk, type DiskFile, nodeOf } from "../../mod.ts";
import { MemoryRows } from "../memory_rows.ts";
import type { StateTable } from "../table.ts";
import type { SharedResources } from "../../simulation/shared_resources.ts";

/** The file whose operations give the table the latency and the faults of its disk. */
const PLACEHOLDER_PATH = "/troupe_state";

/** The rows on each simulated disk, which outlives all actors and threads. */
const rowsByDisk = new WeakMap<object, MemoryRows>();

/**
 * Opens the table of the `keyed()` child `name` on that child's `disk`. A save has two steps, and
 * is lost if its actor dies during the first.
 */
export async function openSimulatedTable(
  resources: SharedResources,
  name: string,
  disk: Disk,
): Promise<StateTable> {
  const rows = rowsByDisk.get(resources.disk(name)) ?? new MemoryRows();
  rowsByDisk.set(resources.disk(name), rows);
  const mode = await disk.stat(PLACEHOLDER_PATH) === undefined ? "create" : "write";
  const file: DiskFile = await disk.open(PLACEHOLDER_PATH, mode);
  const byte = new Uint8Array(1);
  return {
    load: (key) => file.read(byte, 0).then(() => rows.load(key)),
    async save(key, commit, _epoch, writer) {
      await file.write(byte, 0);
      if (writer && !isAlive(resources, writer)) throw new Error("the write was lost in a crash");
      rows.save(key, commit);
      await file.sync();
    },
    async listAlarms(from, limit) {
      await file.read(byte, 0);
      return rows.listAlarms(from, limit);
    },
  };
}

function isAlive(resources: SharedResources, id: ActorId): boolean {
  const loop = resources.loop(nodeOf(id));
  return loop?.alive === true && (loop.actors?.cell(id)?.state ?? "dead") !== "dead";
}
