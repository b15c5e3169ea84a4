// Recognizes and closes the async iterables that methods return.

import { isError } from "../util/is_error.ts";

/** The methods of a Node.js `Readable` that are needed to handle errors and to close it. */
interface NodeStream {
  on(event: "error", listener: () => void): unknown;
  destroy(): unknown;
}

/** Whether a method's result is sent item by item. */
export function isStream(value: unknown): value is AsyncIterable<unknown> {
  return typeof value === "object" && value !== null && Symbol.asyncIterator in value;
}

function isNodeStream(source: object): source is NodeStream {
  const { on, destroy } = source as Partial<NodeStream>;
  return typeof on === "function" && typeof destroy === "function";
}

/**
 * Returns the iterator of `source`. For a Node.js stream, also adds an error listener, because an
 * error before the first `next()` would otherwise be uncaught. The first `next()` still throws that
 * error.
 */
export function openSource(source: AsyncIterable<unknown>): AsyncIterator<unknown> {
  if (isNodeStream(source)) source.on("error", () => {});
  return source[Symbol.asyncIterator]();
}

/** Releases the resources of `source`. Ignores errors, because no reader is left to receive them. */
export async function closeSource(
  source: AsyncIterable<unknown>,
  items?: AsyncIterator<unknown>,
): Promise<void> {
  try {
    const iterator = items ?? openSource(source);
    // `return()` leaves a Node.js stream open if its iterator has not started or awaits data.
    if (isNodeStream(source)) source.destroy();
    await iterator.return?.();
  } catch {
    // Ignore the error, because the stream has no reader left to receive it.
  }
}

/** A pending read of a Node.js stream fails with this error when the stream is destroyed. */
export function isPrematureClose(thrown: unknown): boolean {
  return isError(thrown) && "code" in thrown &&
    thrown.code === "ERR_STREAM_PREMATURE_CLOSE";
}

/** Closes a method's result if the result is a stream that will never have a reader. */
export function discardResult(result: unknown): void {
  if (isStream(result)) void closeSource(result);
}
