// Runs a function for each item of a source with limited concurrency, and yields the results.

import { offAbort, onAbort } from "../cell/lifetime.ts";
import { addAwaitingFrames } from "../util/awaiting_frames.ts";

interface Mapping<T, R> {
  /** Limits the items that were taken from the input and whose results are still unread. */
  readonly concurrency: number;
  /** Whether results are yielded in input order instead of completion order. */
  readonly ordered: boolean;
  /**
   * Called once, and returns the function that processes each item. The signal `unwanted` aborts
   * when the consumer will read no more results, so that pending work can be cancelled.
   */
  readonly start: (unwanted: AbortSignal) => (item: T) => R | PromiseLike<R>;
  readonly signal: AbortSignal | undefined;
  /** Creates the error to throw from the abort reason of `signal`. */
  readonly aborted: (why: unknown) => Error;
}

/** Once the item has settled, `outcome` returns the value or throws the error. */
interface Result<R> {
  outcome?: () => R;
}

/**
 * Processes `items` concurrently and yields the results. If processing an item fails, the generator
 * throws that error instead of yielding the item's result. If reading `items` fails, the generator
 * first yields all earlier results and then throws. If the generator ends early, it cancels the
 * remaining work and closes the input iterator.
 */
export async function* mapItems<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  { concurrency, ordered, start, signal, aborted }: Mapping<T, R>,
): AsyncGenerator<R, void, undefined> {
  const over = new AbortController();
  const run = start(over.signal);
  const source = new Source(items);
  /** The unread results, in the order in which they are yielded. */
  const results: Result<R>[] = [];
  let unread = 0;
  let taking = true;
  let sourceFailure: { readonly error: unknown } | undefined;
  // Two loops run independently, and these callbacks wake them: one yields results to the consumer,
  // and the other takes items from the input. A slow input therefore does not delay finished
  // results. A slow consumer delays new items only once the concurrency limit is reached.
  let wakeReader = (): void => {};
  let wakeSource = (): void => {};
  const add = (item: T): void => {
    const result: Result<R> = {};
    const settle = (outcome: () => R): void => {
      result.outcome = outcome;
      if (!ordered) results.push(result);
      wakeReader();
    };
    unread++;
    if (ordered) results.push(result);
    new Promise<R>((resolve) => resolve(run(item))).then(
      (value) => settle(() => value),
      (error) =>
        settle(() => {
          throw error;
        }),
    );
  };
  const take = async (): Promise<void> => {
    while (!over.signal.aborted) {
      if (unread >= concurrency) {
        await new Promise<void>((resolve) => (wakeSource = resolve));
        continue;
      }
      const next = await source.next();
      if (next.done || over.signal.aborted) return;
      add(next.value);
    }
  };
  let closed: Promise<void> | undefined;
  const end = (): Promise<void> => {
    over.abort(signal?.aborted ? signal.reason : new Error("the map() loop has ended"));
    wakeSource();
    wakeReader();
    return closed ??= source.close();
  };
  const abort = (): void => void end().catch(() => {});

  if (signal?.aborted) abort();
  else onAbort(signal, abort);
  void take().catch((error) => void (sourceFailure = { error })).then(() => {
    taking = false;
    wakeReader();
  });
  let failed = false;
  try {
    while ((taking || unread > 0) && !over.signal.aborted) {
      const outcome = results[0]?.outcome;
      if (outcome === undefined) {
        await new Promise<void>((resolve) => (wakeReader = resolve));
        continue;
      }
      const value = outcome();
      results.shift();
      unread--;
      wakeSource();
      yield value;
    }
    if (over.signal.aborted) throw aborted(over.signal.reason);
    if (sourceFailure !== undefined) throw sourceFailure.error;
  } catch (error) {
    failed = true;
    addAwaitingFrames(error);
    throw error;
  } finally {
    offAbort(signal, abort);
    // As in `for await`, an earlier error takes precedence over an error from closing the source.
    await (failed ? end().catch(() => {}) : end());
  }
}

interface Opened<T> {
  next(): Promise<IteratorResult<T, unknown>>;
  close(): unknown;
  /** Whether `close` completes even while a call of `next` is waiting for an item. */
  readonly interruptible: boolean;
}

/** Reads a source like `for await`, but can close the source while it waits for an item. */
class Source<T> {
  readonly #opened: Opened<T>;
  #state: "idle" | "reading" | "done" = "idle";

  constructor(items: Iterable<T> | AsyncIterable<T>) {
    this.#opened = open(items);
  }

  async next(): Promise<IteratorResult<T, unknown>> {
    this.#state = "reading";
    let done: boolean | undefined = true;
    try {
      const next = await this.#opened.next();
      done = next.done;
      return next;
    } finally {
      this.#state = done ? "done" : "idle";
    }
  }

  /**
   * Closes the input iterator, and normally waits until it has closed. Does not wait if the input
   * is an async generator with a pending `next()` call. Such a generator cannot close until that
   * call settles, which may never happen.
   */
  async close(): Promise<void> {
    if (this.#state === "done") return;
    const mayHang = this.#state === "reading" && !this.#opened.interruptible;
    const closing = Promise.resolve(this.#opened.close());
    if (mayHang) closing.catch(() => {});
    else await closing;
  }
}

function open<T>(items: Iterable<T> | AsyncIterable<T>): Opened<T> {
  if (items instanceof ReadableStream) {
    const reader = (items as ReadableStream<T>).getReader();
    const next = async (): Promise<IteratorResult<T, unknown>> => {
      const result = await reader.read();
      if (result.done) reader.releaseLock();
      return result as IteratorResult<T, unknown>;
    };
    const close = (): Promise<void> => reader.cancel().finally(() => reader.releaseLock());
    return { next, close, interruptible: true };
  }
  if (!(Symbol.asyncIterator in Object(items))) {
    const iterator = (items as Iterable<T>)[Symbol.iterator]();
    const next = async (): Promise<IteratorResult<T, unknown>> => {
      const result = iterator.next();
      return result.done ? result : { value: await result.value };
    };
    return { next, close: () => iterator.return?.(), interruptible: true };
  }
  const iterator = (items as AsyncIterable<T>)[Symbol.asyncIterator]();
  const { pipe, destroy } = items as { pipe?: unknown; destroy?: unknown };
  // Closing a Node.js stream needs `destroy()`. Its iterator is an async generator, which cannot
  // close while a `next()` call is pending, and `destroy()` makes that call settle.
  const isNodeStream = typeof pipe === "function" && typeof destroy === "function";
  const close = (): unknown => {
    if (isNodeStream) destroy.call(items);
    return iterator.return?.();
  };
  return { next: () => iterator.next(), close, interruptible: isNodeStream };
}
