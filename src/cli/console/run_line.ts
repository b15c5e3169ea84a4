// Splits a line of the console into words, finds its command, and runs it.

import process from "node:process";
import { nearest } from "../../actors/util/text.ts";
import { ConsoleError } from "../errors.ts";
import { FAULT_WORDS } from "../faults/arguments.ts";
import { CONSOLE_COMMANDS } from "./commands/console_commands.ts";
import {
  type ConsoleCommand,
  type ConsoleSession,
  formatCommandUsage,
  printCommandError,
} from "./session.ts";
import { applyEndOfFlags, checkFlags, type TypedWord } from "./words.ts";

interface MatchedCommand {
  readonly command: ConsoleCommand;
  readonly args: readonly string[];
}

/** Returns whether `line` is a `#` comment, as in scripts and in text pasted from the manual. */
export function isComment(line: string): boolean {
  return /^\s*#/.test(line);
}

/** Runs one console line and returns whether it succeeded. Errors are printed, not thrown. */
export async function runLine(
  session: ConsoleSession,
  line: string,
  signal: AbortSignal,
): Promise<boolean> {
  if (isComment(line)) return true;
  try {
    const words = parseLine(line);
    if (words.length === 0) return true;
    const { command, args: { length } } = findCommand(words);
    const typed = applyEndOfFlags(splitLine(line).slice(words.length - length));
    const args = typed.map(({ value }) => value);
    checkFlags(command.name, command.flags ?? [], typed);
    const [min, max] = command.arity;
    if (args.length < min || args.length > max) {
      throw new ConsoleError(`Usage: ${formatCommandUsage(command)}`);
    }
    if (command.needsNoTracker !== true) await session.ready();
    session.acting = true;
    session.isIncomplete = false;
    await command.run(session, args, signal, typed);
    return !session.isIncomplete;
  } catch (error) {
    if (signal.aborted) session.printError("stopped");
    else printCommandError(session, error);
    return false;
  } finally {
    session.acting = false;
  }
}

/**
 * Returns the command that `words` start with, and its arguments. A number alone means `get
 * <number>`.
 *
 * @throws ConsoleError that suggests a similar command if the command is unknown
 */
export function findCommand(words: readonly string[]): MatchedCommand {
  const [first = "", second = ""] = words.map((word) => word.toLowerCase());
  if (words.length === 1 && /^\d+$/.test(first)) {
    return { command: getCommand("get"), args: words };
  }
  for (
    const [name, args] of [[`${first} ${second}`, words.slice(2)], [first, words.slice(1)]] as const
  ) {
    const command = CONSOLE_COMMANDS.find((known) =>
      known.name === name || known.aliases.includes(name)
    );
    if (command !== undefined) return { command, args };
  }
  throw new ConsoleError(formatUnknownCommand(words));
}

function getCommand(name: string): ConsoleCommand {
  const command = CONSOLE_COMMANDS.find((known) => known.name === name);
  if (command === undefined) throw new Error(`The console has no command ${name}`);
  return command;
}

/** Maps the command names of other tools to the console command to suggest. */
const COMMAND_SYNONYMS: ReadonlyMap<string, string> = new Map([
  ["download", "get"],
  ["fetch", "get"],
  ["ls", "list my"],
  ["dir", "list my"],
  ["files", "list my"],
  ["add", "share"],
  ["leave", "detach"],
  ["start", "restart"],
  ["nodes", "peers"],
]);

function formatUnknownCommand(words: readonly string[]): string {
  const [first = "", second = ""] = words.map((word) => word.toLowerCase());
  const longer = CONSOLE_COMMANDS.map(({ name }) => name).filter((name) =>
    name.startsWith(`${first} `)
  );
  if (longer.length > 0) return `"${first}" needs another word: ${longer.join(" or ")}`;
  const names = CONSOLE_COMMANDS.map(({ name }) => name);
  const suggestion = COMMAND_SYNONYMS.get(first) ??
    (FAULT_WORDS.includes(first) ? ["fault", ...words].join(" ") : undefined) ??
    (second === "" ? undefined : nearest(`${first} ${second}`, names)) ??
    nearest(first, names);
  return `Unknown command "${first}"` +
    (suggestion === undefined ? '; "help" lists the commands' : `; did you mean "${suggestion}"?`);
}

interface Word extends TypedWord {
  readonly start: number;
  /** The quote character if the word has an unclosed quote. */
  readonly open: string | undefined;
}

/**
 * Splits a line into words at spaces. Single or double quotes keep a word together. An apostrophe
 * inside a word is not a quote, because file names contain apostrophes.
 */
export function splitLine(line: string, platform: string = process.platform): Word[] {
  const words: Word[] = [];
  let [start, value, open] = [-1, "", undefined as string | undefined];
  const end = (at: number): void => {
    if (start >= 0) {
      const last = words.at(-1);
      const gap = line.slice(last === undefined ? 0 : last.start + last.raw.length, start);
      words.push({ value, raw: line.slice(start, at), gap, start, open });
    }
    [start, value] = [-1, ""];
  };
  for (let at = 0; at < line.length; at++) {
    const char = line.charAt(at);
    const next = line.charAt(at + 1);
    if (open === undefined && /\s/.test(char)) {
      end(at);
      continue;
    }
    if (start < 0) start = at;
    if (isEscape(char, next, open, platform)) {
      value += next;
      at++;
    } else if (char === open) open = undefined;
    else if (open === undefined && (char === '"' || (char === "'" && at === start))) open = char;
    else value += char;
  }
  end(line.length);
  return words;
}

/**
 * Returns whether `char` is an escape character that makes `next` literal.
 *
 * On Windows, a backslash is a path separator, so the only escape is a doubled quote. On other
 * systems, a backslash outside quotes escapes anything except letters and digits. Inside quotes, it
 * escapes only the enclosing quote and another backslash.
 *
 * @param openQuote the quote character that encloses `char`, if any
 */
function isEscape(
  char: string,
  next: string,
  openQuote: string | undefined,
  platform: string,
): boolean {
  if (platform === "win32") return char === openQuote && next === openQuote;
  if (char !== "\\") return false;
  if (openQuote !== undefined) return next === openQuote || next === "\\";
  return next !== "" && !/[\p{L}\p{N}]/u.test(next);
}

/**
 * Returns the words without their quotes.
 *
 * @throws ConsoleError if a quote is not closed
 */
export function parseLine(line: string, platform: string = process.platform): string[] {
  const words = splitLine(line, platform);
  const last = words.at(-1);
  if (last?.open !== undefined) {
    throw new ConsoleError(`The quote in ${last.raw} is not closed. Add a closing ${last.open}.`);
  }
  return words.map(({ value }) => value);
}

/**
 * Escapes `value` so that the console reads it as one word. Pass `quote` if the user has already
 * typed an opening quote.
 */
export function quoteWord(
  value: string,
  quote?: string,
  platform: string = process.platform,
): string {
  if (platform === "win32") {
    if (quote === undefined && /^[^\s"']+$/.test(value)) return value;
    quote ??= '"';
    return quote + value.replaceAll(quote, quote + quote) + quote;
  }
  if (quote === undefined) return value === "" ? '""' : value.replace(/[\s"'\\]/g, "\\$&");
  const escaped = value.replace(
    /["'\\]/g,
    (char) => char === quote || char === "\\" ? `\\${char}` : char,
  );
  return quote + escaped + quote;
}
