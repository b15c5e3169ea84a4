// Serves the loads and saves of the actors of one `keyed()` child.

import type { Request } from "../../cell/request.ts";
import type { AlarmScheduler } from "./alarm_scheduler.ts";
import { LOAD_METHOD, type SaveArgs } from "../protocol.ts";
import type { StateTable } from "../table.ts";

/** Orders the operations on each row, and reports changed alarms to the scheduler. */
export class StateKeeper {
  readonly #table: StateTable;
  readonly #alarms: AlarmScheduler;
  /** The unfinished save of each key, which can outlive a killed actor. Never rejects. */
  readonly #saving = new Map<string, Promise<void>>();

  constructor(table: StateTable, alarms: AlarmScheduler) {
    this.#table = table;
    this.#alarms = alarms;
  }

  /** Handles a proxy's request for which `isKeeperMethod()` is true. */
  serve(request: Request, args: unknown[]): Promise<unknown> {
    const [key, epoch, commit, isAlarmNew] = args as SaveArgs;
    const earlier = this.#saving.get(key);
    if (earlier !== undefined) return earlier.then(() => this.serve(request, args));
    if (request.method === LOAD_METHOD) return this.#table.load(key, epoch);
    const alarm = commit.row?.alarm ?? null;
    const saved = this.#table.save(key, commit, epoch, request.from);
    this.#saving.set(
      key,
      saved.then(() => {
        this.#saving.delete(key);
        if (isAlarmNew) this.#alarms.replace(key, alarm);
      }, () => {
        this.#saving.delete(key);
        // After a failure, the row may have either the old or the new alarm.
        if (isAlarmNew && alarm !== null) this.#alarms.expect(alarm);
      }),
    );
    return saved;
  }
}
