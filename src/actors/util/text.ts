// Text helpers: plurals, natural sorting, terminal-safe escaping and spelling suggestions.

/**
 * Formats a count with the singular or plural form of a noun.
 *
 * @param many the plural form. Default: `one` followed by "s".
 *
 * @example
 * ```ts
 * pluralize(1, "file"); // "1 file"
 * pluralize(2, "copy", "copies"); // "2 copies"
 * ```
 */
export function pluralize(number: number, one: string, many = `${one}s`): string {
  return `${number} ${number === 1 ? one : many}`;
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Formats a number of CPU cores, such as `2 cores` or `0.33 cores`. */
export function formatCores(cores: number): string {
  return pluralize(Number(cores.toFixed(2)), "core");
}

/** Compares strings in natural order, so that `peer-9` sorts before `peer-10`. */
export function compareNatural(a: string, b: string): number {
  return a.localeCompare(b, "en", { numeric: true });
}

/**
 * Escapes the characters in `text` that could move the cursor, change colours or reverse the text
 * direction in a terminal. Use it for untrusted text, such as file names from other peers.
 */
export function printable(text: string): string {
  return text.replace(UNSAFE_CHARACTERS, (char) => {
    const code = char.codePointAt(0) ?? 0;
    return code < 0x100 ? `\\x${code.toString(16).padStart(2, "0")}` : `\\u{${code.toString(16)}}`;
  });
}

/** Matches control characters, line separators, bidirectional overrides and lone surrogates. */
const UNSAFE_CHARACTERS =
  /[\p{Cc}\p{Cs}\u2028\u2029\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/gu;

/** The minimum length at which a prefix of a word counts as a match for the word. */
const MIN_PREFIX_LENGTH = 3;

/**
 * Returns the `known` word that `word` most likely misspells or abbreviates. A misspelling must
 * have fewer than half of its letters wrong. Returns undefined if no word is close enough.
 *
 * @example
 * ```ts
 * nearest("serach", ["search", "get"]); // "search"
 * nearest("foo", ["log", "get"]); // undefined
 * ```
 */
export function nearest(word: string, known: Iterable<string>): string | undefined {
  const typed = word.toLowerCase();
  let best: string | undefined;
  let least = Math.max(1, Math.floor(typed.length * 0.4)) + 1;
  for (const candidate of known) {
    const lowered = candidate.toLowerCase();
    const isBeginning = typed.length >= MIN_PREFIX_LENGTH && lowered.startsWith(typed);
    // Score a prefix match below 1, so that it beats any misspelling. Among prefix matches, the
    // shortest candidate wins.
    const missing = lowered.length - typed.length;
    const distance = isBeginning ? missing / (missing + 1) : editDistance(typed, lowered);
    if (distance < least) [best, least] = [candidate, distance];
  }
  return best;
}

/** Counts insertions, deletions, substitutions and swaps of adjacent characters. */
export function editDistance(a: string, b: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const change = last[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      let least = Math.min(change, last[j]! + 1, row[j - 1]! + 1);
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) {
        least = Math.min(least, beforeLast[j - 2]! + 1);
      }
      row.push(least);
    }
    [beforeLast, last] = [last, row];
  }
  return last[b.length]!;
}
