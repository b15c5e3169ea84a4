// Says what to write instead of an option that only other commands have.

import { Command, type Option } from "commander";
import { COMMANDS, loadCommands } from "../commands/command_table.ts";
import { UsageError } from "../errors.ts";
import { shellWord } from "../shell.ts";

/** The options of each command, by the command's name. */
export type OptionTable = ReadonlyMap<
  string,
  readonly Pick<Option, "long" | "short" | "required">[]
>;

/** The values of a scenario file that correspond to options, as `troupe run --set` names them. */
export const SCENARIO_SETTINGS: ReadonlyMap<string, string> = new Map([
  ["--peers", "cluster.peers="],
  ["--profile", "cluster.profile="],
  ["--strategy", "cluster.supervisor.strategy="],
  ["--policy", "cluster.policy="],
  ["--protocol", "cluster.protocol="],
  ["--quorum", "cluster.quorum="],
  ["--heartbeat", "cluster.timers.heartbeat="],
  ["--timeout", "cluster.timers.timeout="],
  ["--upload-limit", "cluster.limits.up="],
  ["--download-limit", "cluster.limits.down="],
  ["--mutant", "cluster.mutant="],
  ["--no-restart", "cluster.restart=false"],
  ["--unsafe", "cluster.unsafe=true"],
  ["--param", "params."],
  ["--for", "until="],
  ["--until", "until="],
]);

/** Each row lists the names that different commands have for the same purpose. */
const SYNONYMS: readonly (readonly string[])[] = [
  ["--runs", "--seeds", "--rounds"],
  ["--lines", "--number", "--limit"],
  ["--follow", "--watch"],
  ["--measure", "--metric"],
  ["--page", "--port"],
];

/** A command has rejected an option. {@linkcode addOptionHint} completes the error. */
export class UnknownOptionError extends UsageError {
  readonly command: string;
  /** The argument as it was typed, such as `--peers` or `--peers=7`. */
  readonly word: string;

  constructor(message: string, command: string, word: string) {
    super(message);
    this.command = command;
    this.word = word;
  }
}

/** Loads all commands, which is too slow to do before an option has been rejected. */
export async function addOptionHint(
  { message, command, word }: UnknownOptionError,
  argv: readonly string[],
): Promise<UsageError> {
  // Combined short options, such as `-fz`, do not contain the rejected `-z` as an argument.
  const words = argv.includes(word) ? argv.slice(argv.indexOf(word)) : [word];
  const hint = suggestForOption(command, words, await loadOptionTable());
  return new UsageError(message, hint === undefined ? {} : { hint });
}

export async function loadOptionTable(): Promise<OptionTable> {
  const entries = [...await loadCommands()].map(([name, definition]) => {
    const command = new Command(name);
    definition.configure(command);
    return [name, command.options] as const;
  });
  return new Map(entries);
}

/**
 * Returns advice for an option that `command` lacks, or `undefined` if no command has the option.
 *
 * @param words the rejected argument and the arguments that follow it
 */
export function suggestForOption(
  command: string,
  [word = "", next]: readonly string[],
  table: OptionTable,
): string | undefined {
  const [, flag = word, attached] = /^(--[^=]+|-.)=?(.+)?$/s.exec(word) ?? [];
  const owners = [...table].flatMap(([name, options]) =>
    options.filter(({ long, short }) => long === flag || short === flag)
      .map(({ long = flag, required }) => ({ name, long, required }))
  );
  if (owners.length === 0) return undefined;
  const value = attached ?? (next?.startsWith("-") ? undefined : next);
  const withValue = (prefix: string): string =>
    value === undefined ? `${prefix}<value>` : shellWord(prefix + value);
  const own = (table.get(command) ?? []).map(({ long }) => long);
  for (const { name, long, required } of owners) {
    const operand = required ? ` ${withValue("")}` : "";
    const setting = command === "run" ? SCENARIO_SETTINGS.get(long) : undefined;
    if (setting !== undefined) {
      return `Use --set ${required ? withValue(setting) : setting} instead.`;
    }
    const names = SYNONYMS.find((row) => row.includes(long)) ?? [long];
    const synonym = names.find((each) => own.includes(each));
    if (synonym !== undefined) return `Use ${synonym}${operand} instead.`;
    if (owners.length === 1 && readsRunsOf(name, command)) {
      return `Use troupe ${name} ${long}${operand} on the saved run.`;
    }
  }
  const commands = new Intl.ListFormat("en-GB").format(owners.map(({ name }) => name));
  return `${flag} is an option of troupe ${commands}. ` +
    `Run troupe help ${command} for the options of this command.`;
}

/** Returns whether `reader` takes a saved run, and `command` saves or takes such a run. */
function readsRunsOf(reader: string, command: string): boolean {
  const takesRun = (name: string): boolean =>
    COMMANDS.some((listed) => listed.name === name && listed.operands?.startsWith("[run"));
  return takesRun(reader) && (command === "run" || takesRun(command));
}
