// Describes the `state` events of an actor by the fields that they change.

import { formatTraceValue } from "../../simulation/trace/format_value.ts";
import { printable } from "../../actors/util/text.ts";

/** The fields of a `state` event, without the name of its actor. */
export type ActorState = Readonly<Record<string, unknown>>;

/** A longer list is shown from its first changed item, because a log changes at its end. */
const MAX_WHOLE_LIST_CHARS = 24;

/** Returns text such as `term: 2, log[7..]: [2]`, which is empty if no field has changed. */
export function describeChanges(before: ActorState, after: ActorState): string {
  return Object.keys({ ...after, ...before })
    .filter((field) => !isEqual(before[field], after[field]))
    .map((field) => describeField(printable(field), before[field], after[field])).join(", ");
}

function describeField(field: string, before: unknown, after: unknown): string {
  const whole = formatTraceValue(after);
  if (Array.isArray(before) && Array.isArray(after) && whole.length > MAX_WHOLE_LIST_CHARS) {
    const changed = after.findIndex((item, i) => !isEqual(item, before[i]));
    const from = changed === -1 ? after.length : changed;
    if (from > 0) return `${field}[${from}..]: ${formatTraceValue(after.slice(from))}`;
  }
  return `${field}: ${whole}`;
}

/** A trace holds only JSON. */
function isEqual(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
