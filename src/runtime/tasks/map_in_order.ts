/** Several items at a time through an asynchronous function, with the results in the order of the items. */
import { offAbort, onAbort } from "../../actor/lifetime.ts";

/** How {@linkcode mapInOrder} goes through its items. */
export interface Mapping<T, R> {
  /** Items that may have been taken and whose results were not read. */
  readonly concurrency: number;
  /** Makes the function for the items; `unwanted` is aborted when no more results will be read. */
  readonly start: (unwanted: AbortSignal) => (item: T) => R | PromiseLike<R>;
  readonly signal: AbortSignal | undefined;
  /** The error for the reason of `signal`. */
  readonly aborted: (why: unknown) => Error;
}

/** The results for `items`, in order. An error, of an item or of their source, is thrown in its place, and ends all that is under way. */
export async function* mapInOrder<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  { concurrency, start, signal, aborted }: Mapping<T, R>,
): AsyncGenerator<R, void, undefined> {
  const over = new AbortController();
  const run = start(over.signal);
  /** Those that were not read, in order; each gives its value or throws its error. */
  const results: { outcome?: () => R }[] = [];
  let taking = true;
  // Reader and source wait apart: a slow source keeps back no result, and a busy reader no task that has room.
  let wakeReader = (): void => {};
  let wakeSource = (): void => {};
  const settle = (result: { outcome?: () => R }, outcome: () => R): void => {
    result.outcome = outcome;
    wakeReader();
  };
  const add = (work: Promise<R>): void => {
    const result = {};
    results.push(result);
    work.then((value) => settle(result, () => value), (error) =>
      settle(result, () => {
        throw error;
      }));
  };
  const take = async (): Promise<void> => {
    for await (const item of items) {
      if (over.signal.aborted) return;
      add(new Promise((resolve) => resolve(run(item))));
      while (results.length >= concurrency && !over.signal.aborted) {
        await new Promise<void>((resolve) => (wakeSource = resolve));
      }
      if (over.signal.aborted) return;
    }
  };
  const end = (): void => {
    over.abort(signal?.aborted ? signal.reason : new Error("no more results are read"));
    wakeSource();
    wakeReader();
  };

  if (signal?.aborted) throw aborted(signal.reason);
  onAbort(signal, end);
  void take().catch((error) => add(Promise.reject(error))).then(() => {
    taking = false;
    wakeReader();
  });
  try {
    while (taking || results.length > 0) {
      if (over.signal.aborted) break;
      const outcome = results[0]?.outcome;
      if (outcome === undefined) {
        await new Promise<void>((resolve) => (wakeReader = resolve));
        continue;
      }
      const value = outcome();
      results.shift();
      wakeSource();
      yield value;
    }
    if (over.signal.aborted) throw aborted(over.signal.reason);
  } finally {
    offAbort(signal, end);
    end();
  }
}
