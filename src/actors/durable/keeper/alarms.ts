// The alarms of one `keyed()` child, as work for a scheduler.

import { ALARM_METHOD, type AlarmReply } from "../../key_protocol/storage.ts";
import type { StateKeeper } from "./keeper.ts";
import type { Next, Work, WorkSource } from "./scheduler.ts";

interface Attempt {
  /** Resolves when the attempt has called its key or has ended. */
  readonly called: Promise<void>;
  /** Reports that the key's start waits for the attempt. */
  markAwaited(): void;
}

export class AlarmSource implements WorkSource {
  readonly #keeper: StateKeeper;
  readonly #attempts = new Map<string, Attempt>();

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
    let markAwaited!: () => void;
    const called = new Promise<void>((resolve) => {
      markCalled = resolve;
    });
    const awaited = new Promise<void>((resolve) => {
      markAwaited = resolve;
    });
    this.#attempts.set(work.key, { called, markAwaited });
    try {
      return await suspicions.guard(work, async () => {
        health.checkDelay("the alarm", work);
        const reply = host.call(work.key, ALARM_METHOD, []);
        markCalled();
        const position = await reply as AlarmReply;
        return position === undefined ? "done" : { position };
      }, { awaited });
    } finally {
      markCalled();
      this.#attempts.delete(work.key);
    }
  }

  report(failure: object): void {
    this.#keeper.emit("alarm.failed", failure);
  }

  /**
   * Resolves when the router has the due alarm of a starting key, which it delivers before any call.
   * Does not wait for a backoff, or for a supervisor whose starting child may be the caller.
   *
   * @param isStarting false if the key's other work is about to start the key
   */
  async enqueue(key: string, alarm: number, isStarting: boolean): Promise<void> {
    const { alarms, timing } = this.#keeper;
    if (timing.isTreeStarting()) return;
    alarms.startNow(toWork({ key, alarm }));
    const attempt = this.#attempts.get(key);
    if (isStarting) attempt?.markAwaited();
    await attempt?.called;
  }
}

function toWork({ key, alarm }: { readonly key: string; readonly alarm: number }): Work {
  return { id: key, key, position: alarm, due: alarm, failures: 0, error: null };
}
