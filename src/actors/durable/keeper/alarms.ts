// The alarms of one `keyed()` child, as work for a scheduler.

import { ALARM_METHOD, type AlarmReply } from "../protocol.ts";
import type { StateKeeper } from "./keeper.ts";
import type { Next, Work, WorkSource } from "./scheduler.ts";

export class AlarmSource implements WorkSource {
  readonly #keeper: StateKeeper;
  /** For each running attempt, a promise that resolves when it has called its key or has ended. */
  readonly #calls = new Map<string, Promise<void>>();

  constructor(keeper: StateKeeper) {
    this.#keeper = keeper;
  }

  async list(since: number, last: Work | undefined, limit: number): Promise<Work[]> {
    const from = { alarm: last?.position ?? since, key: last?.key ?? "" };
    const page = await this.#keeper.table.listAlarms(from, limit + 1);
    return page.filter(({ key, alarm }) => key !== last?.key || alarm !== last.position).map(
      toWork,
    );
  }

  async run(work: Work): Promise<Next> {
    const { host, health, suspicions } = this.#keeper;
    let markCalled!: () => void;
    this.#calls.set(work.key, new Promise((resolve) => markCalled = resolve));
    try {
      return await suspicions.guard(work, async () => {
        health.checkDelay("the alarm", work);
        const reply = host.call(work.key, ALARM_METHOD, []);
        markCalled();
        const position = await reply as AlarmReply;
        return position === undefined ? "done" : { position };
      }, true);
    } finally {
      markCalled();
      this.#calls.delete(work.key);
    }
  }

  report(failure: object): void {
    this.#keeper.emit("alarm.failed", failure);
  }

  /**
   * Resolves when the router has the due alarm of a starting key, which it delivers before any call.
   * Does not wait for a backoff, or for a supervisor whose starting child may be the caller.
   */
  async enqueue(key: string, alarm: number): Promise<void> {
    const { alarms, timing } = this.#keeper;
    if (timing.isTreeStarting()) return;
    alarms.startNow(toWork({ key, alarm }));
    await this.#calls.get(key);
  }
}

function toWork({ key, alarm }: { readonly key: string; readonly alarm: number }): Work {
  return { id: key, key, position: alarm, due: alarm, failures: 0, error: null };
}
