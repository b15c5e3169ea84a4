// The words of a console line as they were typed: which are flags, and how they form a file name.

import { nearest, printable } from "../../actors/util/text.ts";
import { ConsoleError } from "../errors.ts";

/** A word of a console line. `value` is its text without quotes and escapes. */
export interface TypedWord {
  readonly value: string;
  /** The word as it was typed, including quotes and backslashes. */
  readonly raw: string;
  /** The whitespace before the word. */
  readonly gap: string;
}

/** Returns `values` as if they had been typed without quotes, separated by single spaces. */
export function toTypedWords(values: readonly string[]): TypedWord[] {
  return values.map((value) => ({ value, raw: value, gap: " " }));
}

/** Joins words to a name. The whitespace between them is kept, because it is part of the name. */
export function joinWords(words: readonly TypedWord[]): string {
  return words.map(({ gap, value }, i) => i === 0 ? value : gap + value).join("");
}

/** Returns the flag, such as `--ignore` for `--ignore=*.iso`. A quoted word is never a flag. */
export function parseFlag({ raw }: TypedWord): string | undefined {
  return /^(?:--[a-z][\w-]*(?==|$)|-[a-z]$)/i.exec(raw)?.[0];
}

/** Drops a leading `--`, and marks the words after it as quoted so that none counts as a flag. */
export function applyEndOfFlags(words: readonly TypedWord[]): readonly TypedWord[] {
  if (words.length < 2 || words[0]!.raw !== "--") return words;
  return words.slice(1).map((word) => ({ ...word, raw: `"${word.raw}"` }));
}

/** @throws ConsoleError if a word before any `--` is a flag that is not in `known` */
export function checkFlags(
  command: string,
  known: readonly string[],
  words: readonly TypedWord[],
): void {
  for (const word of words) {
    const flag = parseFlag(word);
    if (word.raw === "--") return;
    if (flag === undefined || known.includes(flag)) continue;
    const suggestion = nearest(flag, known);
    const advice = suggestion === undefined
      ? "If it is part of a name, put the name in quotes"
      : `Did you mean "${suggestion}"?`;
    throw new ConsoleError(`${command} has no option "${printable(flag)}". ${advice}`);
  }
}
