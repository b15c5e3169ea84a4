// Formats the arguments and replies in an event trace as short source text.

import { TAG } from "../../actors/codec/deep_copy.ts";
import { isError } from "../../actors/util/is_error.ts";

/** Returns source text with control characters escaped, cut at about `maxLength` characters. */
export function formatTraceValue(value: unknown, maxLength: number = 100): string {
  const parts: string[] = [];
  write(value, parts, { room: maxLength, depth: 0 });
  return parts.join("");
}

/** Lists the first `limit` names, and counts the others. */
export function formatNames(names: readonly string[], limit: number = 5): string {
  const rest = names.length > limit ? ` and ${names.length - limit} more` : "";
  return escapeTraceText(names.slice(0, limit).join(", ")) + rest;
}

/** Returns the beginning of a function's source text, on one line. */
export function formatSource(source: string, maxLength: number = 120): string {
  const line = source.replace(/\s+/g, " ");
  return escapeTraceText(line.length > maxLength ? `${line.slice(0, maxLength)}...` : line);
}

interface Budget {
  room: number;
  readonly depth: number;
}

const UNSAFE = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/** Returns `text` on one line, with control characters escaped so that it is safe to print. */
export function escapeTraceText(text: string): string {
  return text.replace(UNSAFE, (char) => {
    if (char === "\n") return " ";
    return `\\u{${char.codePointAt(0)?.toString(16)}}`;
  });
}

/** Appends `value` to `parts`, and subtracts its length from `budget.room`. */
function write(value: unknown, parts: string[], budget: Budget): void {
  const put = (text: string): void => {
    parts.push(text);
    budget.room -= text.length;
  };
  if (typeof value === "string") {
    const whole = value.length <= budget.room;
    return put(
      escapeTraceText(JSON.stringify(whole ? value : `${value.slice(0, budget.room)}...`)),
    );
  }
  if (typeof value === "bigint") return put(`${value}n`);
  if (typeof value === "function") return put(escapeTraceText(formatFunction(value, budget.room)));
  if (typeof value !== "object" || value === null) {
    return put(Object.is(value, -0) ? "-0" : String(value));
  }
  if (value instanceof ArrayBuffer || ArrayBuffer.isView(value)) {
    return put(`<${value.byteLength} bytes>`);
  }
  if (isError(value)) return put(escapeTraceText(`${value.name}: ${value.message}`));
  if (value instanceof Date) return put(`<${Number(value)} ms>`);
  const fields = value as Readonly<Record<string, unknown>>;
  if (fields[TAG] === "buffer") return write(fields["bytes"], parts, budget);
  if (TAG in fields) return put(formatTagged(fields));
  if (budget.depth > 4) return put("...");
  const inner = { room: budget.room - 2, depth: budget.depth + 1 };
  const list = Array.isArray(value) || value instanceof Set;
  let items: Iterable<[unknown, unknown]>;
  if (list) items = Array.from(value as Iterable<unknown>, (item, i) => [i, item]);
  else items = value instanceof Map ? value : Object.entries(value);
  parts.push(list ? "[" : "{");
  let first = true;
  for (const [key, item] of items) {
    if (!first) parts.push(", ");
    else if (!list) parts.push(" ");
    first = false;
    if (inner.room <= 0) {
      parts.push("...");
      break;
    }
    if (!list) {
      parts.push(
        typeof key === "string" && /^\w+$/.test(key) ? key : formatTraceValue(key, 40),
        ": ",
      );
    }
    write(item, parts, inner);
    inner.room -= 2;
  }
  if (list) parts.push("]");
  else parts.push(first ? "}" : " }");
  budget.room = inner.room;
}

/** Formats a serialized actor ref, error or actor definition. */
function formatTagged(fields: Readonly<Record<string, unknown>>): string {
  const { [TAG]: tag, name, id, message } = fields;
  if (tag === "error") return escapeTraceText(`${name}: ${message}`);
  return `<${tag}${name ?? id ? ` ${escapeTraceText(String(name ?? id))}` : ""}>`;
}

/** Latency distributions are named after the call that created them, such as `uniform(1, 5)`. */
function formatFunction(fn: { readonly name: string }, maxLength: number): string {
  if (fn.name.endsWith(")")) return fn.name;
  const source = String(fn).replace(/\s+/g, " ");
  return source.length <= maxLength ? source : fn.name || "...";
}
