import { inspect } from "node:util";

/** Options of {@linkcode eventually}. */
export interface EventuallyOptions {
  /** The time limit. Default: 30 s, to allow for a busy machine. */
  readonly timeoutMs?: number;
  /** The polling interval if there is no subscription. Default: 10 ms. */
  readonly intervalMs?: number;
  /**
   * Subscribes `wake` to changes, and returns a function that unsubscribes. Disables polling, so
   * the wait fails if the condition becomes true without a notification.
   */
  readonly wakeOn?: (wake: () => void) => () => void;
  /** Aborts the wait, such as `t.signal`. */
  readonly signal?: AbortSignal;
}

/** The results of a probe whose condition does not hold yet. */
export type NotYet = false | null | undefined;

/** A condition did not become true in time. `cause` is the probe's last error. */
export class NeverHappenedError extends Error {
  override readonly name = "NeverHappenedError";
}

/**
 * Waits until `probe` returns a value other than `false`, `null` or `undefined`, and returns that
 * value. A probe that throws is tried again, so it may contain assertions. Zero also ends the wait,
 * so a probe must compare a count instead of returning it.
 *
 * @example
 * ```ts
 * const tracker = await eventually("a tracker of a later epoch", () => {
 *   const tracker = cluster.tracker();
 *   return tracker !== undefined && tracker.epoch > before && tracker;
 * });
 * ```
 */
export async function eventually<T>(
  what: string,
  probe: () => T | Promise<T>,
  { timeoutMs = 30_000, intervalMs = 10, wakeOn, signal }: EventuallyOptions = {},
): Promise<Exclude<T, NotYet>> {
  using limit = limited(timeoutMs, signal);
  using changes = wakeOn === undefined ? polled(intervalMs) : announced(wakeOn);
  let last: Miss | undefined;
  let looks = 0;
  while (limit.why === undefined) {
    looks++;
    const look = await Promise.race([lookAt(probe), limit.passed]);
    if (look === undefined) break;
    if (look.holds) return look.value;
    last = look;
    await Promise.race([changes.next(), limit.passed]);
  }
  throw new NeverHappenedError(
    `Waited for ${what}: not so ${limit.why} (${looks} looks); last seen: ${
      last?.seen ?? "no answer"
    }`,
    { cause: last?.thrown },
  );
}

interface Hit<T> {
  readonly holds: true;
  readonly value: Exclude<T, NotYet>;
}

interface Miss {
  readonly holds: false;
  readonly seen: string;
  readonly thrown?: unknown;
}

async function lookAt<T>(probe: () => T | Promise<T>): Promise<Hit<T> | Miss> {
  try {
    const value = await probe();
    return value === false || value === null || value === undefined
      ? { holds: false, seen: inspect(value) }
      : { holds: true, value: value as Exclude<T, NotYet> };
  } catch (thrown) {
    return { holds: false, seen: `thrown ${thrown}`, thrown };
  }
}

interface Limit extends Disposable {
  readonly passed: Promise<undefined>;
  /** Why the wait ended, or `undefined` while it continues. */
  why: string | undefined;
}

function limited(timeoutMs: number, signal: AbortSignal | undefined): Limit {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const end = (why: string) => {
    limit.why ??= why;
    resolve(undefined);
  };
  const aborted = () => end("when the signal was aborted");
  const timer = setTimeout(end, timeoutMs, `within ${timeoutMs} ms`);
  const limit: Limit = {
    passed: promise,
    why: undefined,
    [Symbol.dispose]() {
      clearTimeout(timer);
      signal?.removeEventListener("abort", aborted);
    },
  };
  if (signal?.aborted) aborted();
  else signal?.addEventListener("abort", aborted);
  return limit;
}

interface Changes extends Disposable {
  /** Resolves when the probe should run again. */
  next(): Promise<void>;
}

function polled(intervalMs: number): Changes {
  let timer: ReturnType<typeof setTimeout> | undefined;
  return {
    next: () => new Promise((resolve) => timer = setTimeout(resolve, intervalMs)),
    [Symbol.dispose]: () => clearTimeout(timer),
  };
}

function announced(wakeOn: (wake: () => void) => () => void): Changes {
  let bell = Promise.withResolvers<void>();
  const unsubscribe = wakeOn(() => bell.resolve());
  return {
    // A change that was reported during the last probe resolves this call immediately.
    async next() {
      await bell.promise;
      bell = Promise.withResolvers();
    },
    [Symbol.dispose]: unsubscribe,
  };
}
