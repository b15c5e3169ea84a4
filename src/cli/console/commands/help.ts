// The console's `help` command.

import { ConsoleError } from "../../errors.ts";
import { displayWidth, formatTable } from "../../text/columns.ts";
import { type ConsoleCommand, formatCommandUsage } from "../session.ts";

interface HelpTopics {
  /** The common commands, which plain `help` lists. */
  readonly common: readonly ConsoleCommand[];
  readonly all: readonly ConsoleCommand[];
}

/** Creates `help`. `topics` is a function because the list includes `help` itself. */
export function makeHelp(topics: () => HelpTopics): ConsoleCommand {
  return {
    name: "help",
    aliases: ["?", "h"],
    usage: "[all|command]",
    summary: "list commands, or explain one command",
    arity: [0, 2],
    completes: ["command"],
    run(session, args) {
      session.print(helpText(topics(), args.join(" ").toLowerCase(), session.region.columns));
      return Promise.resolve();
    },
  };
}

const DETAILS_HINT = "Run help <command> to see the syntax and description of a command.";

/** `topic` is a command name, `all`, or an empty string for the common commands. */
function helpText({ common, all }: HelpTopics, topic: string, columns: number): string {
  if (topic === "all") return `${formatCommandTable(all, columns)}\n${wrap(DETAILS_HINT, columns)}`;
  if (topic === "") {
    const hint = `Run help all to list all ${all.length} commands.`;
    return [formatCommandTable(common, columns), wrap(hint, columns), wrap(DETAILS_HINT, columns)]
      .join("\n");
  }
  const command = all.find(({ name, aliases }) => name === topic || aliases.includes(topic));
  if (command === undefined) {
    throw new ConsoleError(`There is no command "${topic}". Run "help all" to list the commands`);
  }
  const { aliases, summary, more } = command;
  return [
    wrap(formatCommandUsage(command), columns),
    wrap(`  ${summary}`, columns, 2),
    ...aliases.length === 0 ? [] : [`aliases: ${aliases.join(", ")}`],
    ...more === undefined ? [] : ["", ...more.split("\n").map((line) => wrap(line, columns))],
  ].join("\n");
}

function formatCommandTable(commands: readonly ConsoleCommand[], columns: number): string {
  const rows = commands.map(({ name, aliases, summary }) => [name, aliases.join(", "), summary]);
  const lines = formatTable(["command", "aliases", "description"], rows).split("\n");
  const indent = lines[0]!.indexOf("DESCRIPTION");
  return lines.map((line) => wrap(line, columns, indent)).join("\n");
}

/**
 * Wraps one line at spaces to fit `columns`. The first `indent` characters stay in place, and
 * continuation lines are indented by the same amount.
 */
export function wrap(line: string, columns: number, indent = 0): string {
  const [first = "", ...words] = line.slice(indent).split(" ");
  const lines: string[] = [];
  let current = line.slice(0, indent) + first;
  for (const word of words) {
    if (displayWidth(`${current} ${word}`) <= columns) current += ` ${word}`;
    else {
      lines.push(current);
      current = " ".repeat(indent) + word;
    }
  }
  return [...lines, current].join("\n");
}
