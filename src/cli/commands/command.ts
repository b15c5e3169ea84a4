// The interface that every `troupe` command implements, and the context that it receives.

import type { Command } from "commander";
import type { Io, Style } from "../io.ts";

/** The context that every command gets besides its own options. */
export interface CommandContext {
  readonly io: Io;
  /** Aborted on a request to stop. The command must then release its resources and return. */
  readonly signal: AbortSignal;
  /**
   * Acts as if the process had received SIGINT. The console needs this because it puts the terminal
   * in raw mode, where Ctrl-C arrives as a key press instead of a signal.
   */
  interrupt(): void;
  /** The colours for stdout. `err` has the colours for stderr. */
  readonly out: Style;
  readonly err: Style;
  /** Whether `--quiet` is set, which suppresses everything except results. */
  readonly quiet: boolean;
  /** Whether `--json` is set, which prints each result as one line of JSON. */
  readonly json: boolean;
  readonly args: readonly string[];
}

/** The headings under which the help lists commands, in order. */
export type HelpGroup = "Run" | "Inspect" | "Control" | "Results" | "Check" | "Setup and help";

/** How shell completion fills in an operand: with a kind of name, or from a fixed list of words. */
export type CompletionKind =
  | "peer"
  | "crash target"
  | "cluster"
  | "run"
  | "file"
  | "command"
  | readonly string[];

/** One command of `troupe`. Its name and summary are defined in commands/command_table.ts. */
export interface CliCommand {
  readonly examples: readonly (readonly [line: string, what: string])[];
  /**
   * The completion for each operand in order. The last entry also applies to all further operands.
   * Default: file names.
   */
  readonly completes?: readonly CompletionKind[];
  /**
   * Set if the command needs no cleanup, so that Ctrl-C and SIGTERM can terminate it immediately,
   * even during a long computation. Such a command must write its files atomically.
   */
  readonly needsNoCleanup?: true;
  configure(command: Command): void;
  /** Runs the command with the parsed `options` and returns the exit code. */
  run(options: Readonly<Record<string, unknown>>, context: CommandContext): Promise<number>;
}

/** An option without effect is only a warning, because existing scripts may pass it. */
export function warnUnusedOption({ io, err, quiet }: CommandContext, message: string): void {
  if (!quiet) io.stderr.write(`${err.yellow(message)}\n`);
}
