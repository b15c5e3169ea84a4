// Writes values into SQL text, because PostgreSQL accepts no parameters in a message that has
// several statements. Pure.

type Scalar = string | number | boolean | null;

export type SqlValue = Scalar | readonly Scalar[];

/**
 * Replaces `$1`, `$2` and so on with literals. As with parameters, the server infers each type, or
 * takes it from a cast. Quoted identifiers and strings in `sql` stay unchanged.
 */
export function inlineValues(sql: string, values: readonly SqlValue[]): string {
  return sql.replace(/"[^"]*"|'[^']*'|\$(\d+)/g, (match, position?: string) => {
    if (position === undefined) return match;
    const value = values[Number(position) - 1];
    if (value === undefined) throw new RangeError(`The placeholder ${match} has no value`);
    if (value === null) return "NULL";
    return quoteString(typeof value === "object" ? `{${value.map(quoteElement)}}` : String(value));
  });
}

export function quoteIdentifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

function quoteElement(value: Scalar): string {
  if (typeof value !== "string") return String(value);
  // Apart from control characters and surrogates, JSON escapes the same characters, and is faster.
  if (!/[^ -\ud7ff]/.test(value)) return JSON.stringify(value);
  return `"${value.replaceAll("\\", "\\\\").replaceAll('"', '\\"')}"`;
}

/** Uses dollar quoting, which has no escapes and does not depend on the server's settings. */
function quoteString(text: string): string {
  if (!text.includes("$")) return `$q$${text}$q$`;
  const usedTags = new Set(text.match(/\$q\d+/g));
  let index = 0;
  while (usedTags.has(`$q${index}`)) index++;
  return `$q${index}$${text}$q${index}$`;
}
