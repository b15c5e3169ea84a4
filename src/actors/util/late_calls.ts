// Decides which queued calls of an overloaded actor or pool are too late to be worth starting.
//
// The oldest call of an overloaded queue starts just before its timeout, so almost no call finishes
// in time. `docs/semantics.md` states the rule that prevents this.

/** A method's usual duration is the median of its latest durations, which ignores a single stall. */
const [MIN_DURATIONS, MAX_DURATIONS] = [3, 5];
/** The multiples of its usual duration that a call needs at first, and in a lasting overload. */
const [FIRST_MARGIN, LAST_MARGIN] = [2, 4];
/** The further time that a call needs in a lasting overload, for its reply to arrive. */
const REPLY_MS = 100;
/**
 * The needed time grows by this fraction of the time spent working. A queue that is catching up
 * after a stall gains time faster than that, so it skips very few calls.
 */
const RESERVE_GROWTH = 0.05;
/** A cancellation has no reason, and a deadline moves by the time in transit between threads. */
const DEADLINE_DRIFT_MS = 500;

/** An ask in a mailbox, or a task of a pool. */
interface Call {
  readonly method: string;
  /** The time at which the call times out, or Infinity. */
  readonly deadline: number;
  readonly priority?: number;
}

/** Returns whether a cancellation of `call` at the time `now` is a timeout. */
export function isTimeout({ deadline }: Call, now: number): boolean {
  return deadline - now < DEADLINE_DRIFT_MS;
}

/** Exists from the moment at which the oldest call of a queue times out until the queue is empty. */
export class LateCalls {
  readonly #durations = new Map<string, { readonly latest: number[]; usualMs?: number }>();
  /** The newest queued call with a timeout, for each kind of call. */
  readonly #newest = new Map<string, Call>();
  #reserveMs = 0;
  #finishedAt = -Infinity;

  queued(call: Call): void {
    if (call.deadline !== Infinity) this.#newest.set(kindOf(call), call);
  }

  dequeued(call: Call): void {
    if (this.#newest.get(kindOf(call)) === call) this.#newest.delete(kindOf(call));
  }

  finished({ method }: Call, startedAt: number, now: number): void {
    const durations = this.#durations.get(method) ?? { latest: [] };
    this.#durations.set(method, durations);
    const { latest } = durations;
    if (latest.push(now - startedAt) > MAX_DURATIONS) latest.shift();
    if (latest.length < MIN_DURATIONS) return;
    durations.usualMs = latest.toSorted((a, b) => a - b)[latest.length >> 1]!;
    this.#reserveMs += RESERVE_GROWTH * Math.min(durations.usualMs, now - this.#finishedAt);
    this.#finishedAt = now;
  }

  /** Returns Infinity until the method has finished a few times. */
  usualMs({ method }: Call): number {
    return this.#durations.get(method)?.usualMs ?? Infinity;
  }

  /** Returns whether the queue's next `call` must give way to a later call that can finish. */
  isTooLate(call: Call, now: number): boolean {
    const newest = this.#newest.get(kindOf(call));
    if (newest === undefined || newest.deadline <= call.deadline) return false;
    const neededMs = this.#findNeededMs(now);
    return call.deadline - now < neededMs &&
      newest.deadline - now > Math.max(neededMs, this.usualMs(call));
  }

  /** With a limit for each method, the quick methods would crowd out the slow ones. */
  #findNeededMs(now: number): number {
    let neededMs = 0;
    for (const newest of this.#newest.values()) {
      const usualMs = this.usualMs(newest);
      const leftMs = newest.deadline - now;
      if (leftMs <= usualMs) continue;
      const wantedMs = Math.min(
        FIRST_MARGIN * usualMs + this.#reserveMs,
        LAST_MARGIN * usualMs + REPLY_MS,
      );
      // The newest call must itself meet the limit.
      neededMs = Math.max(neededMs, Math.min(wantedMs, (usualMs + leftMs) / 2));
    }
    return neededMs;
  }
}

/** A call gives way only to a call of the same kind. */
function kindOf({ method, priority = 0 }: Call): string {
  return `${priority} ${method}`;
}
