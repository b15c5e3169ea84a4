// The console's input line: editing, tab completion and history.

import process from "node:process";
import { appendFileSync, chmodSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { createInterface, type Interface } from "node:readline";
import { makeFolder } from "../../actors/runtime/threads/disk/make_folder.ts";
import type { Input, Output } from "../io.ts";
import type { LiveRegion, PromptLine } from "../terminal/live_region.ts";
import { CONSOLE_COMMANDS } from "./commands/console_commands.ts";
import { quoteWord, splitLine } from "./run_line.ts";
import type { ArgumentKind, ConsoleCommand } from "./session.ts";
import { attempt } from "../../actors/util/attempt.ts";

interface LineEditorEvents {
  line(line: string): void;
  /** Called for Ctrl-C on an empty line. */
  interrupt(): void;
  /** Called for Ctrl-D, or when the terminal is closed. */
  end(): void;
  /** Called for a key that is pressed with Ctrl or Alt. */
  key?(name: string, alt: boolean): void;
  /**
   * Returns the completions for `line`. Return them synchronously if possible, because keys that
   * are typed during the wait are inserted before the completion.
   */
  complete(line: string): Completion | Promise<Completion>;
}

/**
 * The interval at which a suspended console checks whether it is in the foreground. Polling is
 * needed because `fg` sends no signal to a running job.
 */
const FOREGROUND_POLL_MS = 100;

/** The key object of readline's `keypress` event. */
interface Key {
  readonly name?: string;
  readonly ctrl?: boolean;
  readonly meta?: boolean;
}

/**
 * A readline prompt at the bottom of a {@linkcode LiveRegion}, which preserves the user's input
 * while other output is printed.
 */
export class LineEditor implements Disposable {
  readonly #input: Input;
  readonly #output: Output;
  readonly #region: LiveRegion;
  readonly #rl: Interface;
  readonly #onResize: () => void;
  readonly #onKeypress: (char: unknown, key: Key | undefined) => void;
  #closed = false;
  /** The timer that polls, after Ctrl-Z, until the process is in the foreground again. */
  #foregroundPoll: ReturnType<typeof setInterval> | undefined;
  #question: { resolve(answer: string | undefined): void; readonly before: string } | undefined;

  /** @param history the previously typed lines, oldest first */
  constructor(
    input: Input,
    output: Output,
    region: LiveRegion,
    events: LineEditorEvents,
    history: readonly string[] = [],
  ) {
    this.#input = input;
    this.#output = output;
    this.#region = region;
    const rl = createInterface({
      input,
      output,
      terminal: true,
      historySize: 500,
      history: [...history].reverse(),
      removeHistoryDuplicates: true,
      prompt: "",
      completer: (line: string, done: (error: null, completion: Completion) => void) => {
        const completion = events.complete(line);
        if (completion instanceof Promise) void completion.then((late) => done(null, late));
        else done(null, completion);
      },
    });
    this.#rl = rl;
    rl.on("line", (line) => {
      region.handleEnter(rl.getPrompt() + line);
      if (this.#question !== undefined) this.#resolveQuestion(line);
      else events.line(line);
    });
    rl.on("SIGINT", () => {
      if (rl.line !== "") this.#clear();
      else if (this.#question !== undefined) this.#resolveQuestion(undefined);
      else events.interrupt();
    });
    rl.on("SIGTSTP", () => this.#suspend());
    let gone = false;
    // When the terminal is closed, readline reports a read error, and then a second error during
    // `rl.close()`. Handle only the first error.
    rl.on("error", () => {
      if (gone) return;
      gone = true;
      rl.close();
    });
    rl.on("close", () => {
      this.#closed = true;
      clearInterval(this.#foregroundPoll);
      // Erase the prompt, so that later output starts in its place.
      output.write(`\r${cursorUp(rl.getCursorPos().rows)}\x1b[J`);
      region.attach(undefined);
      this.#resolveQuestion(undefined);
      events.end();
    });
    this.#onKeypress = (_char, key) => {
      if (key?.name === "escape" && this.#question !== undefined) {
        this.#clear();
        this.#resolveQuestion(undefined);
        region.redraw();
      } else if (key?.ctrl === true || key?.meta === true) {
        events.key?.(key.name ?? "", key.meta === true);
      }
    };
    input.on("keypress", this.#onKeypress);
    this.#onResize = () => handleResize(rl);
    output.prependListener("resize", this.#onResize);
    region.attach(promptLine(rl, () => this.#closed));
  }

  prompt(text: string): void {
    if (this.#question !== undefined || this.#closed || text === this.#rl.getPrompt()) return;
    this.#rl.setPrompt(text);
    this.#region.redraw();
  }

  /** Resolves with `undefined` if the user cancels with Ctrl-C, Esc or Ctrl-D. */
  ask(question: string): Promise<string | undefined> {
    if (this.#closed) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#question = { resolve, before: this.#rl.getPrompt() };
      this.#rl.setPrompt(question);
      this.#region.redraw();
    });
  }

  /** Closes readline and restores the terminal. */
  [Symbol.dispose](): void {
    this.#input.off("keypress", this.#onKeypress);
    this.#output.off("resize", this.#onResize);
    if (!this.#closed) this.#rl.close();
    this.#input.pause();
  }

  /**
   * Handles Ctrl-Z by suspending the whole process group. readline would suspend only this process.
   * A parent such as `npx` would then keep running, and the shell would not show its prompt.
   *
   * The editor leaves the terminal alone until the process is in the foreground again, because the
   * system suspends a background process that uses the terminal.
   */
  #suspend(): void {
    if (process.platform === "win32") return;
    const input = this.#input as Input & { setRawMode?(raw: boolean): void };
    this.#rl.pause();
    input.setRawMode?.(false);
    this.#region.attach(undefined);
    this.#foregroundPoll = setInterval(() => {
      if (isInBackground()) return;
      clearInterval(this.#foregroundPoll);
      process.off("exit", exitInBackground);
      input.setRawMode?.(true);
      this.#rl.resume();
      this.#region.attach(promptLine(this.#rl, () => this.#closed));
      this.#region.redrawBelow();
    }, FOREGROUND_POLL_MS);
    process.once("exit", exitInBackground);
    process.kill(0, "SIGTSTP");
  }

  #resolveQuestion(answer: string | undefined): void {
    const question = this.#question;
    if (question === undefined) return;
    this.#question = undefined;
    this.#rl.setPrompt(question.before);
    question.resolve(answer);
  }

  /** Clears the current input, like Ctrl-U. */
  #clear(): void {
    this.#rl.write(null, { ctrl: true, name: "e" });
    this.#rl.write(null, { ctrl: true, name: "u" });
  }
}

/**
 * At a normal exit, Node.js restores the mode of a terminal that was ever in raw mode. The system
 * would suspend a background process for that, so a signal ends the process instead.
 */
function exitInBackground(): void {
  if (!isInBackground()) return;
  process.removeAllListeners("SIGTERM");
  process.kill(process.pid, "SIGTERM");
}

/**
 * Returns whether another process group owns the terminal, or false if that cannot be determined.
 */
function isInBackground(): boolean {
  try {
    // Read this process's group ID and the ID of the terminal's foreground process group. The
    // fields are, in order: state, parent, process group, session, terminal and foreground process
    // group.
    const [, , ownGroup, , , foregroundGroup] = process.platform === "linux"
      ? readFileSync("/proc/self/stat", "utf8").replace(/^.*\) /s, "").split(" ")
      : process.getBuiltinModule("node:child_process")
        .execFileSync("ps", ["-o", "state=,ppid=,pgid=,sess=,tty=,tpgid=", "-p", `${process.pid}`])
        .toString().trim().split(/\s+/);
    return ownGroup !== foregroundGroup;
  } catch {
    return false;
  }
}

/** Adapts a readline interface so that a live region can measure and redraw its prompt. */
function promptLine(rl: Interface, closed: () => boolean): PromptLine {
  return {
    rows: () => closed() ? 0 : rl.getCursorPos().rows,
    draw(): void {
      if (closed()) return;
      // The caller has already moved the cursor up to the first row of the prompt, so stop readline
      // from moving it up again.
      setPreviousRows(rl, 0);
      rl.prompt(true);
    },
  };
}

/**
 * Corrects readline's row count after a resize. The terminal has already rewrapped the input, but
 * readline would still use the old width.
 */
function handleResize(rl: Interface): void {
  setPreviousRows(rl, rl.getCursorPos().rows);
}

/** Sets readline's internal count of rows that it moves the cursor up before a redraw. */
function setPreviousRows(rl: Interface, rows: number): void {
  (rl as { prevRows?: number }).prevRows = rows;
}

function cursorUp(rows: number): string {
  return rows === 0 ? "" : `\x1b[${rows}A`;
}

export interface CompletionCandidates {
  readonly peers: readonly string[];
  readonly files: readonly string[];
}

/**
 * The result of a readline completer: the candidates, and the end of the line that they replace.
 */
export type Completion = [candidates: string[], replaces: string];

/** Returns the completions for the command or argument at the end of `line`. */
export function complete(line: string, known: CompletionCandidates): Completion {
  const text = line.trimStart();
  const words = splitLine(text);
  const last = words.at(-1);
  const inWord = last !== undefined && last.start + last.raw.length === text.length;
  const found = findCommandAtCursor(words.map(({ value }) => value.toLowerCase()), inWord);
  if (found === undefined) {
    const typed = text.toLowerCase().replace(/\s+/g, " ");
    const names = CONSOLE_COMMANDS.map(({ name }) => name).filter((name) => name.startsWith(typed));
    return [names.map((name) => `${name} `), text];
  }
  const typed = inWord ? last : undefined;
  const kind = found.command.completes?.[found.argument];
  return [completeArgument(kind, typed?.value ?? "", typed?.raw ?? "", known), typed?.raw ?? ""];
}

/**
 * Returns the command that `words` start with and the index of the argument at the cursor, or
 * `undefined` if the command name is not complete.
 */
function findCommandAtCursor(
  words: readonly string[],
  inWord: boolean,
): { command: ConsoleCommand; argument: number } | undefined {
  const complete = inWord ? words.slice(0, -1) : words;
  for (const size of [2, 1]) {
    if (complete.length < size) continue;
    const name = complete.slice(0, size).join(" ");
    const command = CONSOLE_COMMANDS.find((known) =>
      known.name === name || known.aliases.includes(name)
    );
    if (command !== undefined) return { command, argument: complete.length - size };
  }
  return undefined;
}

/** `value` is the text typed so far, and `raw` is the same text with its quotes. */
function completeArgument(
  kind: ArgumentKind | undefined,
  value: string,
  raw: string,
  known: CompletionCandidates,
): string[] {
  const matching = (names: readonly string[]): string[] =>
    names.filter((name) => name.toLowerCase().startsWith(value.toLowerCase()));
  if (kind === undefined) return [];
  if (kind === "command") return matching(["all", ...CONSOLE_COMMANDS.map(({ name }) => name)]);
  if (kind === "peer") return matching(peerNames(known.peers, value)).map((name) => `${name} `);
  if (kind === "crash target") {
    const targets = [...peerNames(known.peers, value), "registry", "supervisor"];
    return completeArgument(targets, value, raw, known);
  }
  if (kind !== "file") return matching(kind).map((name) => `${name} `);
  const quote = /^["']/.exec(raw)?.[0];
  return known.files.filter((name) => name.startsWith(value)).sort().map((name) =>
    `${quoteWord(name, quote)} `
  );
}

/** Offers bare numbers if `typed` starts with a digit. */
function peerNames(peers: readonly string[], typed: string): readonly string[] {
  return /^\d/.test(typed)
    ? peers.map((peer) => peer.replace(/^peer-/, ""))
    : [...peers, "tracker"];
}

/** The number of lines that are loaded from the history file. */
const MAX_HISTORY_LINES = 500;
/** Longer lines are not saved in the history, because they cannot have been typed by hand. */
const MAX_HISTORY_LINE_LENGTH = 4_096;

/**
 * The command history, which persists in a file between sessions. File errors are ignored, so they
 * only cause the history to be lost.
 */
export class CommandHistory {
  readonly #path: string;
  readonly #lines: string[];

  constructor(env: Readonly<Record<string, string | undefined>>) {
    const state = env["XDG_STATE_HOME"] || join(env["HOME"] || homedir(), ".local", "state");
    this.#path = join(state, "troupe", "history");
    this.#lines = this.#read();
  }

  /** The lines of the history, oldest first. */
  get lines(): readonly string[] {
    return this.#lines;
  }

  /** Skips empty and repeated lines. Only the current user can read the file. */
  add(line: string): void {
    const text = line.trim();
    if (text === "" || text.length > MAX_HISTORY_LINE_LENGTH || text === this.#lines.at(-1)) return;
    this.#lines.push(text);
    // If the disk is full or the home folder is not writable, the line stays in memory.
    attempt(() => appendFileSync(this.#path, `${text}\n`, { mode: 0o600 }));
  }

  /** Also trims the file if it has grown too long. Returns no lines on an error. */
  #read(): string[] {
    try {
      makeFolder(dirname(this.#path), 0o700);
      const all = readFileSync(this.#path, "utf8").split("\n").filter((line) => line !== "");
      const lines = all.slice(-MAX_HISTORY_LINES);
      if (all.length > 2 * MAX_HISTORY_LINES) writeFileSync(this.#path, `${lines.join("\n")}\n`);
      chmodSync(this.#path, 0o600);
      return lines;
    } catch {
      return [];
    }
  }
}
