// The scripted console, which reads commands from a pipe and prints the results as text or JSON.

import { Buffer } from "node:buffer";
import { createInterface } from "node:readline";
import { Transform } from "node:stream";
import type { Input } from "../io.ts";
import { printable } from "../../actors/util/text.ts";
import { isComment, runLine } from "./run_line.ts";
import type { ConsoleSession } from "./session.ts";
import type { CommandContext } from "../commands/command.ts";
import { jsonLine } from "../text/json.ts";
import { NOT_UTF8 } from "../../actors/util/utf8.ts";

const MAX_LINE_BYTES = 2 ** 20;
/** The number of characters with which an error identifies a long line. */
const EXCERPT_LENGTH = 40;

interface ScriptResult {
  /** The number of commands that failed. */
  readonly failed: number;
  /** Whether a command such as `quit` stopped the script before the end of the input. */
  readonly quit: boolean;
  /** Whether the input had no line at all. */
  readonly empty: boolean;
}

/**
 * Runs the lines of `input` in order until the input ends, a command quits, or `signal` is aborted.
 * Calls `onLine` after each command.
 */
export async function runScript(
  session: ConsoleSession,
  input: Input,
  signal: AbortSignal,
  onLine: (line: string, ok: boolean) => void = () => {},
): Promise<ScriptResult> {
  // Return early, because iterating over an already closed readline interface never finishes.
  if (signal.aborted) return { failed: 0, quit: false, empty: false };
  const text = input.pipe(cutLongLines());
  // Treat a read error as the end of the input, because `nohup` supplies an unreadable stdin.
  const endInput = (): void => void text.end();
  input.once("error", endInput);
  const lines = createInterface({ input: text, terminal: false, crlfDelay: Infinity });
  const stop = (): void => lines.close();
  signal.addEventListener("abort", stop, { once: true });
  let failed = 0;
  let empty = true;
  try {
    for await (const read of lines) {
      const line = read.replace(/^\ufeff/, "");
      if (signal.aborted) break;
      empty = false;
      if (isComment(line)) continue;
      const ok = checkLength(read, session) && checkUtf8(line, session) &&
        await runLine(session, line, signal);
      if (!ok) failed++;
      if (line.trim() !== "") onLine(line, ok);
      if (session.quitting) break;
    }
  } finally {
    signal.removeEventListener("abort", stop);
    lines.close();
    // Release the input, so that an open pipe does not keep the process alive.
    input.unpipe(text);
    input.pause();
    unref(input);
  }
  return { failed, quit: session.quitting, empty: empty && !signal.aborted };
}

/** Ends a line at its first byte beyond the limit and drops the rest, which bounds the memory. */
function cutLongLines(): Transform {
  let length = 0;
  return new Transform({
    transform(chunk: Buffer, _encoding, done): void {
      // In Latin-1, each byte is one character.
      const kept = chunk.toString("latin1").replace(/[\r\n]|[^\r\n]+/g, (part) => {
        if (part === "\r" || part === "\n") {
          length = 0;
          return part;
        }
        const room = MAX_LINE_BYTES - length;
        length += part.length;
        if (part.length <= room) return part;
        return room < 0 ? "" : `${part.slice(0, room + 1)}\n`;
      });
      done(null, Buffer.from(kept, "latin1"));
    },
  });
}

/** Returns whether `line` is within the limit, and prints an error if not. */
function checkLength(line: string, { printError }: ConsoleSession): boolean {
  if (Buffer.byteLength(line) <= MAX_LINE_BYTES) return true;
  printError(
    `The line that begins with "${printable(line.slice(0, EXCERPT_LENGTH))}" is longer than ` +
      "1 MiB. Write one command on each line",
  );
  return false;
}

/**
 * Returns whether `line` was valid UTF-8, and prints an error if not. A line in another encoding
 * is rejected because its file names would be misread.
 */
function checkUtf8(line: string, { printError }: ConsoleSession): boolean {
  if (!NOT_UTF8.test(line)) return true;
  printError(
    `"${printable(line)}" is not valid UTF-8. The script may use an encoding such ` +
      "as UTF-16 or Windows-1252. Save it as UTF-8",
  );
  return false;
}

function unref(input: Input): void {
  if ("unref" in input && typeof input.unref === "function") input.unref();
}

interface ScriptOutput {
  print(text: string): void;
  printError(text: string): void;
  /** Records the structured result of the current command for `--json`. */
  setResult(result: object): void;
  /** Called after each command, with whether it succeeded. */
  finishLine(line: string, ok: boolean): void;
}

/**
 * Returns output functions that write results to stdout and errors to stderr. With `--json`, they
 * collect the output of each command into one JSON object.
 */
export function createScriptOutput({ io, err, json }: CommandContext): ScriptOutput {
  if (!json) {
    return {
      print: (text) => void io.stdout.write(`${text}\n`),
      printError: (text) => void io.stderr.write(`${err.red(text)}\n`),
      setResult: () => {},
      finishLine: () => {},
    };
  }
  let [output, errors]: [string[], string[]] = [[], []];
  let result: object | undefined;
  return {
    print: (text) => void output.push(text),
    printError: (text) => void errors.push(text),
    setResult: (found) => void (result = found),
    finishLine(line, ok) {
      const texts = { output: output.join("\n"), errors: errors.join("\n") };
      io.stdout.write(jsonLine({ line, ok, ...texts, result }));
      [output, errors, result] = [[], [], undefined];
    },
  };
}
