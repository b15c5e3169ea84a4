// Copies errors and event data into bounded JSON values that are safe to keep and to send.

import { foldOwnFrames } from "../runtime/core/stack_frames.ts";
import { isError } from "../util/is_error.ts";
import { attempt } from "../util/attempt.ts";

/** Longer strings are truncated. */
const MAX_STRING_LENGTH = 8_000;
/** The maximum number of values that are copied from one event. */
const MAX_VALUES = 500;
const MAX_DEPTH = 6;
/** The maximum number of errors that are followed through `cause` and `errors`. */
const MAX_CAUSES = 5;

export function truncate(text: string, limit: number = MAX_STRING_LENGTH): string {
  return text.length > limit ? `${text.slice(0, limit)}…` : text;
}

/**
 * Returns a copy of `data` that `JSON.stringify` accepts. Of an error, only `name`, `message`,
 * `code`, `stack` and a `cause` that is an error are copied, because other properties can hold the
 * contents of a message. Never throws.
 */
export function toPlainData(data: object): Record<string, unknown> {
  let budget = MAX_VALUES;
  const copy = (value: unknown, depth: number): unknown => {
    budget--;
    if (typeof value === "string") return truncate(value);
    if (typeof value === "bigint" || typeof value === "symbol") return String(value);
    if (typeof value === "function") return "[function]";
    if (typeof value !== "object" || value === null) return value;
    if (depth === MAX_DEPTH || budget <= 0) return "[truncated]";
    if (ArrayBuffer.isView(value)) return `[${value.byteLength} bytes]`;
    if (value instanceof Date) return value.toJSON();
    if (Array.isArray(value)) return value.slice(0, budget).map((item) => copy(item, depth + 1));
    const fields = Object.entries(isError(value) ? errorFields(value) : value);
    return Object.fromEntries(
      fields.slice(0, budget).map(([key, item]) => [key, copy(item, depth + 1)]),
    );
  };
  // Reading the data can run a getter or a proxy trap that throws.
  return attempt(() => copy({ ...data }, 0) as Record<string, unknown>) ?? { unreadable: true };
}

/** Only the standard fields, because other properties may contain private message data. */
function errorFields({ name, message, code, stack, cause }: Error & { code?: unknown }): object {
  return { name, message, code, stack, cause: isError(cause) ? cause : undefined };
}

/** Returns a one-line summary of `error`, and the stack traces of `error` and of its causes. */
export function describeError(error: unknown): { summary: string; stack: string | undefined } {
  try {
    const stacks: string[] = [];
    const links = [error];
    for (const link of links) {
      if (!isError(link) || stacks.length === MAX_CAUSES) continue;
      stacks.push(foldOwnFrames(truncate(String(link.stack ?? link))));
      const { cause, errors } = link as AggregateError;
      links.push(cause, ...Array.isArray(errors) ? errors.slice(0, MAX_CAUSES) : []);
    }
    return {
      summary: truncate(String(error), 500),
      stack: stacks.length === 0 ? undefined : stacks.join("\nCaused by: "),
    };
  } catch {
    // A getter or `toString` threw.
    return { summary: "The error cannot be read", stack: undefined };
  }
}
