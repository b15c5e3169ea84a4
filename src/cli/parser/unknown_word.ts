// Builds the error for an unknown first word on the command line, with a suggestion if possible.

import type { Command } from "commander";
import { show } from "../../actors/mod.ts";
import { nearest } from "../../actors/util/text.ts";
import { COMMANDS } from "../commands/command_table.ts";
import { UsageError } from "../errors.ts";

/**
 * Returns the error for `word`, which is neither a command nor an option of `program`. A synonym,
 * such as `start` for `up`, takes precedence over a command with a similar spelling.
 */
export async function createUnknownWordError(word: string, program: Command): Promise<UsageError> {
  if (word.startsWith("-")) return createUnknownOptionError(word, program);
  const unknown = `Unknown command ${show(word)}`;
  const startsPeer = /^start ((\S+[-/])?\d+|all)( |$)/i.test(program.args.join(" "));
  const synonym = COMMANDS.find(({ name, synonyms }) =>
    startsPeer ? name === "restart" : synonyms?.includes(word.toLowerCase())
  );
  if (synonym !== undefined) {
    return new UsageError(unknown + didYouMean(synonym.name), {
      hint: `Use troupe ${synonym.name} to ${synonym.summary}.`,
    });
  }
  const { CONSOLE_COMMANDS } = await import("../console/commands/console_commands.ts");
  const own = program.commands.map((command) => command.name());
  const suggestion = nearest(word, [...own, ...CONSOLE_COMMANDS.map(({ name }) => name)]);
  if (suggestion === undefined) {
    return new UsageError(unknown, { hint: "Run troupe help --all to list all commands." });
  }
  if (own.includes(suggestion)) return new UsageError(unknown + didYouMean(suggestion));
  return new UsageError(unknown + (suggestion === word ? "" : didYouMean(suggestion)), {
    hint: `"${suggestion}" is a console command. Open a console with troupe up or troupe attach.`,
  });
}

function createUnknownOptionError(word: string, { options }: Command): UsageError {
  const known = ["--help", ...options.flatMap(({ long }) => long ?? [])];
  const suggestion = word === "-v" ? "--version" : nearest(word, known);
  const unknown = `Unknown option ${show(word)}`;
  return suggestion === undefined
    ? new UsageError(unknown, { hint: "Put a command's options after the command name." })
    : new UsageError(unknown + didYouMean(suggestion));
}

function didYouMean(word: string): string {
  return `; did you mean "${word}"?`;
}
