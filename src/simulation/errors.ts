// Errors for simulations that deadlock, livelock, time out or break an invariant.

import { TroupeError } from "../actors/mod.ts";
import { errorMessage } from "../actors/util/is_error.ts";

/** The maximum number of waiting actors that an error message lists. */
const MAX_LISTED_WAITS = 20;

/** Returns indented lines for the first entries, and then the number of omitted entries. */
export function formatWaits(waits: readonly string[]): readonly string[] {
  const lines = waits.slice(0, MAX_LISTED_WAITS).map((wait) => `  ${wait}`);
  return waits.length > MAX_LISTED_WAITS
    ? [...lines, `  (${waits.length - MAX_LISTED_WAITS} more)`]
    : lines;
}

/**
 * A simulation deadlocked: the test is still waiting, but no events remain. The message lists what
 * every actor is waiting for. Look for actors that wait for each other, or for a message that was
 * lost.
 */
export class StalledError extends TroupeError {
  /** The error code, `stalled`. */
  readonly code = "stalled";
  /** Description of what the test was waiting for. */
  readonly waitedFor: string;
  /** Virtual time of the deadlock, in milliseconds since the world was created. */
  readonly at: number;
  /** One line for each waiting actor, such as `counter (t1/1) is waiting for a message`. */
  readonly waits: readonly string[];

  /** Creates the error for a wait that stalled at the virtual time `at`, in milliseconds. */
  constructor(waitedFor: string, at: number, waits: readonly string[]) {
    const list = waits.length === 0 ? "" : `:\n${formatWaits(waits).join("\n")}`;
    super(
      `Deadlock at ${at} ms: no events remain while waiting for ${waitedFor}${list}`,
    );
    this.waitedFor = waitedFor;
    this.at = at;
    this.waits = waits;
  }
}

/**
 * Virtual time cannot advance, because a test awaits something outside the simulation or a
 * `ctx.real` callback is blocked. In a test, wait with `world.advance`, `world.event` or
 * `world.until`.
 */
export class TimeStandsError extends TroupeError {
  /** The error code, `time_stands`. */
  readonly code = "time_stands";

  /**
   * Creates the error for virtual time that cannot advance.
   *
   * @param isReal Whether virtual time is paused for a `ctx.real` callback.
   * @param calls Descriptions of the unfinished callbacks.
   */
  constructor(isReal: boolean = false, calls: readonly string[] = []) {
    super(
      isReal
        ? `Virtual time is paused for ${calls.join(" and ") || "real work"}, which has not ` +
          "finished. A ctx.real() callback must not wait for an actor, or for a lock that a later " +
          "call releases. Put each transaction in one callback. If the work is only slow, " +
          "increase stallTimeout."
        : "Virtual time cannot advance because the test awaits something outside the " +
          "simulation. Use world.event(kind) to wait for an event, or world.until(what, holds) " +
          "to wait for a condition. If the test awaits slow I/O, increase stallTimeout.",
    );
  }
}

/**
 * An invariant registered with `world.always` returned false or threw an error. The message names
 * the event that broke the invariant. If the invariant threw, `cause` is that error.
 */
export class InvariantError extends TroupeError {
  /** The error code, `invariant_broken`. */
  readonly code = "invariant_broken";
  /** Virtual time of the failure, in milliseconds since the world was created. */
  readonly at: number;
  /** The event after which the invariant failed, in the format of `onTrace`. */
  readonly after: string;

  /** Creates the error for a violation `at` a virtual time, `after` the event that caused it. */
  constructor(why: string, at: number, after: string, cause?: unknown) {
    super(
      `At ${at.toFixed(3)} ms, after "${after}": ${why}`,
      cause === undefined ? undefined : { cause },
    );
    this.at = at;
    this.after = after;
  }
}

/**
 * A simulated actor caused an uncaught exception or an unhandled promise rejection. `cause` is the
 * original error. Await the promise, or catch the error in the actor.
 */
export class StrayError extends TroupeError {
  /** The error code, `stray_error`. */
  readonly code = "stray_error";

  /** Creates the error for `cause`, which a thread threw at the virtual time `at`. */
  constructor(threadName: string, at: number, cause: unknown) {
    const what = errorMessage(cause);
    super(`Unhandled error in ${threadName} at ${at.toFixed(3)} ms: ${what}`, { cause });
  }
}

/**
 * A condition in a simulation did not become true before its virtual timeout. The message lists
 * what every actor is waiting for. If the condition needs more time, increase `within`.
 */
export class NotReachedError extends TroupeError {
  /** The error code, `not_reached`. */
  readonly code = "not_reached";
  /** The timeout, in virtual milliseconds. */
  readonly within: number;
  /** Lines of text that describe what each actor was waiting for. */
  readonly waits: readonly string[];

  /** Creates the error for a wait for `what` that exceeded `within` virtual milliseconds. */
  constructor(what: string, within: number, waits: readonly string[]) {
    const list = waits.length === 0 ? "" : `:\n${formatWaits(waits).join("\n")}`;
    super(`Timed out after ${within} virtual ms waiting for ${what}${list}`);
    this.within = within;
    this.waits = waits;
  }
}

/**
 * Too many simulated events occurred without virtual time advancing. Look for actors that message
 * each other endlessly with no delay.
 */
export class LivelockError extends TroupeError {
  /** The error code, `livelock`. */
  readonly code = "livelock";
  /** Number of events that occurred at the same virtual time. */
  readonly events: number;

  /**
   * Creates the error for a number of `events` that all occurred at the virtual time `at`.
   * `lastCall` describes the latest call, such as `retry() of worker`.
   */
  constructor(at: number, events: number, lastCall?: string) {
    super(
      `Livelock: ${events} events occurred at ${at} ms without virtual time advancing. ` +
        (lastCall === undefined ? "" : `The last call was ${lastCall}. `) +
        "Look for a message loop that has no delay.",
    );
    this.events = events;
  }
}
