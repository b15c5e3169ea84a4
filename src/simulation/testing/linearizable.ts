// The linearizability checker. Draws a timeline if no order of the operations explains all replies.

import { InvalidOptionError, TroupeError } from "../../actors/mod.ts";
import { checkKeys, warnOnce } from "../../actors/validate.ts";
import { printable } from "../../actors/util/text.ts";
import { findsEasyOrder } from "./easy_order.ts";
import type { Operation } from "./history.ts";
import { findContradicted } from "./contradictions.ts";
import { findViolation, splitByKey, type Violation } from "./linearization_search.ts";
import { formatValue, type Model } from "./model.ts";
import { currentObserver } from "./virtual/install.ts";

/** Maximum number of operations in the timeline of an error message. */
const MAX_TIMELINE_OPERATIONS = 16;

/**
 * A history is not linearizable: no sequential order of its operations explains their replies. The
 * message contains a timeline that marks the first inconsistent reply.
 */
export class NotLinearizableError extends TroupeError {
  /** The error code, `not_linearizable`. */
  readonly code = "not_linearizable";
  /** The first operation whose reply is inconsistent with the model. */
  readonly operation: Operation;
  /** Up to six operations that the reply contradicts, such as the write that a read has missed. */
  readonly contradicted: readonly Operation[];

  /** Creates the error for the operation whose result no order of operations explains. */
  constructor(
    { operation, right, operations }: Violation,
    contradicted: readonly Operation[] = [],
  ) {
    const before = operations.filter(({ begin }) => begin <= operation.end)
      .sort((a, b) => a.begin - b.begin);
    const shown = before.slice(-MAX_TIMELINE_OPERATIONS);
    const earlier = before.length - shown.length;
    const answers = right.slice(0, 3).map((answer) => printable(formatValue(answer))).join(" or ");
    const omitted = earlier === 0 ? "" : `  (${earlier} earlier operations omitted)\n`;
    super(
      "The history is not linearizable: no order of the operations explains " +
        `${formatOperation(operation)} from ${printable(operation.client)} ` +
        `(${
          answers === "" ? "the earlier replies rule out this reply" : `expected ${answers}`
        })\n${omitted}${drawHistory(shown, operation)}`,
    );
    this.operation = operation;
    this.contradicted = contradicted;
  }
}

/**
 * A linearizability check gave up without a result, because it reached the limit set by the
 * `trials` option. Check fewer operations at a time, split independent keys with `keyed(model)`, or
 * raise the limit.
 */
export class HistoryTooHardError extends TroupeError {
  /** The error code, `history_too_hard`. */
  readonly code = "history_too_hard";

  /** Creates the error for `operations` whose check gave up after `trials` trials. */
  constructor(operations: readonly Operation[], trials: number) {
    const lost = operations.filter(({ end }) => end === Infinity).length;
    super(
      `The linearizability check reached its limit of ${trials} trials on ` +
        `${operations.length} operations (${lost} without a reply). Check fewer operations at ` +
        "a time, split independent keys with keyed(model), or raise the trials option.",
    );
  }
}

/**
 * Asserts that a history is linearizable. The history passes if its operations can be put in a
 * sequential order in which the model produces the recorded replies. In that order, each operation
 * must take effect at some instant between its start and its end. An operation without a reply may
 * or may not have taken effect.
 *
 * If no operation has a reply, there is nothing to check and a warning is printed. `everySeed` and
 * `everyCrash` fail if no operation has a reply in any of their runs.
 *
 * @param options `trials` limits the number of search steps. Default: 2,000,000, which can take
 * about ten seconds and 700 MiB of memory. A step that produces an object as its state counts as
 * several trials, depending on the object's size.
 * @throws NotLinearizableError if no valid order exists. The message contains a timeline.
 * @throws HistoryTooHardError if the search reaches the `trials` limit.
 * @throws InvalidOptionError if the model lacks an operation, throws, mutates its state, keeps
 * functions or private fields in it, or returns something other than `{ state, answer? }`, or if an
 * operation ends before it begins.
 *
 * @example
 * ```ts
 * import { assertLinearizable, register } from "troupe/testing";
 * assertLinearizable([
 *   { client: "Ada", name: "write", args: [1], begin: 0, end: 2, answer: undefined },
 *   { client: "Bob", name: "read", args: [], begin: 1, end: 3, answer: 0 },
 * ], register(0));
 * ```
 */
export function assertLinearizable<State>(
  operations: readonly Operation[],
  model: Model<State>,
  options: { readonly trials?: number } = {},
): void {
  checkKeys(options, ["trials"]);
  const { trials = 2_000_000 } = options;
  if (!(trials > 0)) throw new InvalidOptionError("trials", trials, "a positive number");
  const history = operations.map(validated);
  const observer = currentObserver();
  observer?.checked();
  for (const { name, end } of history) observer?.called(name, end < Infinity);
  if (observer === undefined && history.every(({ end }) => end === Infinity)) {
    warnOnce(
      "assertLinearizable: no operation received a reply, so the history could not be checked",
    );
  }
  const budget = { trials: Math.min(trials, Number.MAX_SAFE_INTEGER) };
  const found = findViolation(history, model, budget);
  if (found === undefined) return;
  if (found === budget) {
    if (findsEasyOrder(splitByKey(history, model), model, trials)) return;
    throw new HistoryTooHardError(history, trials);
  }
  const violation = found as Violation;
  throw new NotLinearizableError(violation, findContradicted(violation, model));
}

/** Checks the times of an operation, and restores the `Infinity` that JSON stores as `null`. */
function validated(operation: Operation): Operation {
  const { begin, end } = operation;
  if (!Number.isFinite(begin)) throw new InvalidOptionError("begin", begin, "a finite number");
  if (end === null) return { ...operation, end: Infinity };
  if (typeof end === "number" && begin <= end) return operation;
  throw new InvalidOptionError("end", end, `a time no earlier than begin (${begin})`);
}

/** Maximum width of a client name or operation in the timeline. Longer text is truncated. */
const MAX_LABEL_CHARS = 32;

/**
 * Draws `operations` as a text timeline, with one bar per operation from its start to its end.
 * Columns show the order of events, not elapsed time. An arrow points to `marked`.
 */
function drawHistory(operations: readonly Operation[], marked?: Operation): string {
  const moments = [...new Set(operations.flatMap(({ begin, end }) => [begin, end]))]
    .filter((moment) => moment < Infinity)
    .sort((a, b) => a - b);
  const columnOf = new Map(moments.map((moment, i) => [moment, i]));
  const rows = operations.map((operation) => {
    const { client, begin, end } = operation;
    const from = columnOf.get(begin)!;
    const to = columnOf.get(end) ?? moments.length;
    const bar = `${" ".repeat(from)}|${"-".repeat(Math.max(0, to - from - 1))}${
      end === Infinity ? "..." : "|"
    }`;
    return [
      truncate(printable(client), MAX_LABEL_CHARS),
      truncate(formatOperation(operation), MAX_LABEL_CHARS),
      bar,
    ] as const;
  });
  const widths = [0, 1].map((i) => Math.max(...rows.map((row) => row[i]!.length)));
  return rows.map(([client, text, bar], i) =>
    `  ${client.padEnd(widths[0]!)}  ${text.padEnd(widths[1]!)}  ${bar}${
      operations[i] === marked ? " <--" : ""
    }`
  ).join("\n");
}

/** Returns `read() = 1`, `write(2)` for an undefined reply, or `write(2) = ?` for no reply. */
function formatOperation({ name, args, end, answer }: Operation): string {
  const call = `${name}(${args.map(formatValue).join(", ")})`;
  if (end === Infinity) return `${printable(call)} = ?`;
  return printable(answer === undefined ? call : `${call} = ${formatValue(answer)}`);
}

function truncate(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length - 1)}…` : text;
}
