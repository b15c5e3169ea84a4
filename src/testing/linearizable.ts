import { InvalidOptionError, TroupeError } from "../actor/mod.ts";
import { tellJudge } from "./virtual/install.ts";
import { checkKeys, warnOnce } from "../actor/validate.ts";
import { printable } from "../actor/printable.ts";
import type { Operation } from "./history.ts";
import type { Violation } from "./linearize.ts";
import { violationOf } from "./linearize.ts";
import type { Model } from "./model.ts";
import { valueText } from "./value_text.ts";

/** Operations that the message shows at most. */
const SHOWN = 16;

/** No order of the operations explains their answers. The message draws them. */
export class NotLinearizableError extends TroupeError {
  readonly code = "not_linearizable";
  /** The first operation whose answer does not fit. */
  readonly operation: Operation;

  constructor({ operation, right, operations }: Violation) {
    const before = operations.filter(({ begin }) => begin <= operation.end)
      .sort((a, b) => a.begin - b.begin);
    const shown = before.slice(-SHOWN);
    const earlier = before.length - shown.length;
    const answers = right.slice(0, 3).map((answer) => printable(valueText(answer))).join(" or ");
    super(
      `No order of the operations explains ${operationText(operation)} of ${
        printable(operation.client)
      }: ${
        answers === "" ? "the answers before it allow no such one" : `${answers} would be right`
      }\n${earlier === 0 ? "" : `  (${earlier} earlier operations are left out)\n`}${
        drawHistory(shown, operation)
      }`,
    );
    this.operation = operation;
  }
}

/** A search for an order of operations came to its limit before it had found one or excluded all. */
export class HistoryTooHardError extends TroupeError {
  readonly code = "history_too_hard";

  constructor(operations: readonly Operation[], trials: number) {
    const lost = operations.filter(({ end }) => end === Infinity).length;
    super(
      `${trials} trials were not enough to judge ${operations.length} operations, ${lost} of them without an answer. Check ` +
        "fewer at a time, or keep apart what has nothing to do with one another: keyed(model)",
    );
  }
}

/**
 * Checks that the operations could have happened one after the other, each at some moment between its beginning and its end, and been
 * answered as they were. One without an answer may have happened or not. Where none has one there is no verdict: that is warned of, and
 * `everySeed` or `everyCrash` fail if it is so in all their worlds.
 *
 * @param options `trials`: how often an operation may be tried after others; default two million, a second or two
 * @throws NotLinearizableError, which draws the history
 * @throws HistoryTooHardError if that many trials do not decide it
 * @throws InvalidOptionError if the model has no such operation, or an operation ends before it begins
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
  if (!(trials > 0)) throw new InvalidOptionError("trials", trials, "a number above 0");
  for (const operation of operations) {
    if (operation.begin <= operation.end) continue;
    throw new InvalidOptionError("end", operation.end, `a time from ${operation.begin}, its begin`);
  }
  const answered = operations.some(({ end }) => end < Infinity);
  if (!tellJudge(answered) && !answered) {
    warnOnce(
      "assertLinearizable: no operation has an answer, so nothing is known of what would be answered",
    );
  }
  const budget = { trials };
  const found = violationOf(operations, model, budget);
  if (found === budget) throw new HistoryTooHardError(operations, trials);
  if (found !== undefined) throw new NotLinearizableError(found as Violation);
}

/** Characters of an operation's text; the rest is cut. */
const TEXT = 32;

/**
 * `operations` as lines for a terminal, a bar each from its beginning to its end. Columns stand for moments in their order, not for
 * lengths of time; `marked` gets an arrow.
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
    return [cut(printable(client), TEXT), cut(operationText(operation), TEXT), bar] as const;
  });
  const widths = [0, 1].map((i) => Math.max(...rows.map((row) => row[i]!.length)));
  return rows.map(([client, text, bar], i) =>
    `  ${client.padEnd(widths[0]!)}  ${text.padEnd(widths[1]!)}  ${bar}${
      operations[i] === marked ? " <--" : ""
    }`
  ).join("\n");
}

/** As `read() = 1`; `write(2)` where nothing was answered, `write(2) = ?` where no answer came. */
function operationText({ name, args, end, answer }: Operation): string {
  const call = `${name}(${args.map(valueText).join(", ")})`;
  if (end === Infinity) return `${printable(call)} = ?`;
  return printable(answer === undefined ? call : `${call} = ${valueText(answer)}`);
}

function cut(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length - 1)}…` : text;
}
