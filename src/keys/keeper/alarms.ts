// The alarms of one `keyed()` child, as work for a scheduler.

import { ALARM_METHOD, type AlarmReply } from "../../actors/key_protocol/storage.ts";
import { findCrash } from "./failures.ts";
import type { StateKeeper } from "./keeper.ts";
import type { Next, Work, WorkFailure, WorkSource } from "./scheduler.ts";

const ALARM_ID = "alarm";
/** A call that starts the key ends the wait of an alarm with up to this many interruptions. */
const MAX_AWAITED_INTERRUPTIONS = 2;

class Attempt {
  markCalled!: () => void;
  markAwaited!: () => void;
  /** Resolves when the attempt has called its key, has begun a backoff, or has ended. */
  readonly called = new Promise<void>((resolve) => {
    this.markCalled = resolve;
  });
  /** Resolves if the key starts, because its calls then wait for the alarm. */
  readonly awaited = new Promise<void>((resolve) => {
    this.markAwaited = resolve;
  });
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

  async run(work: Work, releasePermit: () => void): Promise<Next> {
    const { host, timing } = this.#keeper;
    this.#attempts.set(work.key, new Attempt());
    try {
      do {
        const next = await this.#attempt(work, releasePermit);
        if (next !== "interrupted") return next;
      } while (host.owns(work.key) && !timing.isStopped);
      return { position: work.position };
    } finally {
      this.#attempts.get(work.key)?.markCalled();
      this.#attempts.delete(work.key);
    }
  }

  async #attempt(work: Work, releasePermit: () => void): Promise<Next | "interrupted"> {
    const { host, health, suspicions } = this.#keeper;
    const { key } = work;
    const attempt = this.#attempts.get(key) as Attempt;
    while (suspicions.loading) await suspicions.loading;
    return await suspicions.guard(work, {
      key,
      ids: [ALARM_ID],
      label: "the alarm",
      canFail: false,
    }, {
      onWait(recorded) {
        releasePermit();
        if (recorded.count > MAX_AWAITED_INTERRUPTIONS) attempt.markCalled();
        else void attempt.awaited.then(() => recorded.startNow());
      },
      run: async () => {
        health.checkDelay("the alarm", work);
        const reply = host.call(key, ALARM_METHOD, []);
        attempt.markCalled();
        // A waiting call restarts a crashed key at once, and must find the next attempt.
        reply.catch((error) => findCrash(error) && this.#attempts.set(key, new Attempt()));
        const position = await reply as AlarmReply;
        return position === undefined ? "done" : { position };
      },
      findCrash,
    });
  }

  /** Called when the key has saved another alarm, which must not wait like its predecessor. */
  replace(key: string, alarm: number): void {
    const { alarms, suspicions } = this.#keeper;
    void suspicions.findWaiting(key, ALARM_ID)?.acquit();
    alarms.replace(key, alarm);
  }

  report(failure: WorkFailure): void {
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
    const attempt = this.#attempts.get(key);
    attempt?.markAwaited();
    await attempt?.called;
  }
}

function toWork({ key, alarm }: { readonly key: string; readonly alarm: number }): Work {
  return { id: key, key, position: alarm, due: alarm, failures: 0, error: null };
}
