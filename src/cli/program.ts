// Builds the command-line parser from the command table, including help and suggestions for typos.

import type { OutputConfiguration } from "commander";
import { Command, Help, Option } from "commander";
import type { CliCommand, CommandContext, CompletionKind } from "./commands/command.ts";
import { COMMANDS } from "./commands/command_table.ts";
import {
  type Io,
  makeStyle,
  type StopSubscription,
  type Style,
  terminalWidth,
  wantsColor,
} from "./io.ts";
import { applyInvocationToText } from "./invocation.ts";
import { shellWord } from "./shell.ts";
import { manualPage } from "./paths.ts";
import { exitCodeOf, hintOf, UsageError } from "./errors.ts";
import { EXIT, EXIT_CODES } from "./exit_codes.ts";
import { errorLine } from "./text/json.ts";
import { UnknownOptionError } from "./parser/unknown_option.ts";
import { createUnknownWordError } from "./parser/unknown_word.ts";
import { VERSION } from "../actors/util/version.ts";
import { capitalize } from "../actors/util/text.ts";

const ABOUT = "Supervised actors, deterministic simulation and peer-to-peer file sharing.";
const EXAMPLES: CliCommand["examples"] = [
  ["troupe demo", "run the guided tour"],
  ["troupe watch", "show the actors of a program that was started with TROUPE_OBSERVE=1"],
];

type StopControls =
  & Pick<CommandContext, "signal" | "interrupt">
  & Pick<StopSubscription, "restoreDefaultSignals">;

/** Checked before parsing, so that parse errors can be printed as JSON. */
export function wantsJson(argv: readonly string[]): boolean {
  const end = argv.indexOf("--");
  return argv.slice(0, end < 0 ? undefined : end).includes("--json");
}

interface ProgramOptions {
  /** Whether usage errors are printed as JSON. */
  readonly json: boolean;
  /** Called with the exit code after a command has run. */
  ran(exitCode: number): void;
}

/**
 * Creates the command-line parser. Commands that are not in `loaded` get only their name and
 * summary from the command table, which is enough for the help.
 */
export function makeProgram(
  io: Io,
  stopping: StopControls,
  { json, ran }: ProgramOptions,
  loaded: ReadonlyMap<string, CliCommand>,
): Command {
  const program = new Command("troupe")
    // Configure the program before adding subcommands, because they copy these settings.
    .exitOverride()
    .configureOutput(createOutputConfiguration(io, json))
    .configureHelp({
      showGlobalOptions: true,
      visibleCommands: commonCommands,
      // If an option's value is optional, commander appends "(preset: ...)" with the fallback value
      // to the help text. That value is internal, so remove the note.
      optionDescription: (option) =>
        new Help().optionDescription(option).replace(/ \(preset: .*\)$/, ""),
      // Without operands, most summaries fit on one line. `help --all` shows the operands.
      subcommandTerm: (command) => command.name(),
    })
    .helpCommand(false)
    .description(ABOUT)
    .version(VERSION, "-V, --version", "print the version")
    .helpOption("-h, --help", "print help for troupe or for a command")
    .addOption(
      new Option("--color <when>", "when to use colours").choices(["auto", "always", "never"])
        .default("auto"),
    )
    .option("-q, --quiet", "print only results, without notices or progress")
    .option("--json", "print results as JSON, one object per line")
    .addHelpText(
      "after",
      () => `\n${formatHelpFooter(io)}\n\n${formatExamples(EXAMPLES)}\n\n${formatExitCodes()}`,
    )
    .action(async () => {
      const [word] = program.args;
      if (word === undefined) program.outputHelp();
      else if (word === "version") io.stdout.write(`${VERSION}\n`);
      else throw await createUnknownWordError(word, program);
    });
  for (const listed of COMMANDS) {
    const command = program.command(listed.name)
      .summary(listed.summary)
      .description(`${capitalize(listed.summary)}.`)
      .helpGroup(listed.group);
    const definition = loaded.get(listed.name);
    if (definition === undefined) command.usage(listed.operands ?? "");
    else {
      applyDefinition(command, definition, io, stopping, ran);
      if (!json) addExampleToErrors(command, definition, io);
      throwOnUnknownOption(command);
    }
  }
  addHelp(program);
  addCompleteCommand(program, io, loaded);
  // Accept unknown arguments and options at the top level. Then `troupe start -n 3` reports the
  // unknown command `start`, instead of the unknown option `-n`. Set this after adding the
  // subcommands, so that they do not inherit it.
  return program.allowExcessArguments().allowUnknownOption();
}

function commonCommands({ commands }: Command): Command[] {
  const names = ["help", ...COMMANDS.filter(({ common }) => common).map(({ name }) => name)];
  return commands.filter((command) => names.includes(command.name()));
}

/** Returns a command's name and operands. Omits "[options]", because every command has options. */
function formatUsage(command: Command): string {
  return `${command.name()} ${command.usage().replace(/^\[options\] ?/, "")}`.trim();
}

function formatHelpFooter({ called }: Io): string {
  return `Run "${called} help --all" to list all commands.\nRun "${called} help <command>" for a command's options and examples.`;
}

function addHelp(program: Command): void {
  program.command("help")
    .helpGroup("Setup and help")
    .summary("print help for a command, or list all commands with --all")
    .description("Print help for a command, or list all commands with --all.")
    .argument("[command]", "command to describe (default: list the common commands)")
    .option("-a, --all", "list all commands instead of only the common ones")
    .action(async (name: string | undefined, { all }: { readonly all?: true }) => {
      if (all) {
        const { visibleCommands } = Help.prototype;
        program.configureHelp({
          ...program.configureHelp(),
          visibleCommands,
          subcommandTerm: formatUsage,
        });
      }
      if (name === undefined) return program.outputHelp();
      const command = program.commands.find((known) => known.name() === name);
      if (command === undefined) throw await createUnknownWordError(name, program);
      command.outputHelp();
    });
}

/** Adds the hidden `__complete` command, which the scripts from `troupe completion` call. */
function addCompleteCommand(
  program: Command,
  io: Io,
  loaded: ReadonlyMap<string, CliCommand>,
): void {
  program.command("__complete [words...]", { hidden: true }).action(async (words: string[]) => {
    const { listCompletions, createNameLookup } = await import(
      "./parser/completion.ts"
    );
    const operands = (name: string): readonly CompletionKind[] =>
      name === "help" ? ["command"] : loaded.get(name)?.completes ?? [];
    const found = await listCompletions(program, words, operands, createNameLookup(io));
    if (found.length > 0) io.stdout.write(`${found.join("\n")}\n`);
  });
}

function applyDefinition(
  command: Command,
  definition: CliCommand,
  io: Io,
  stopping: StopControls,
  ran: (exitCode: number) => void,
): void {
  command.addHelpText("after", `\n${formatExamples(definition.examples)}`)
    .action(async () => {
      const options = command.optsWithGlobals();
      if (definition.needsNoCleanup) stopping.restoreDefaultSignals();
      const context = createCommandContext(options, command.args, io, stopping);
      using _console = context.json ? await io.divertConsole?.() : undefined;
      const ended = definition.run(options, context);
      // The hint about --cluster is useful only if the command has that option and it was not
      // given.
      const isChosen = !takesCluster(command) || options["cluster"] !== undefined;
      ran(await (isChosen ? ended : ended.catch(addClusterHint(command, context))));
    });
  definition.configure(command);
}

function takesCluster({ options }: Command): boolean {
  return options.some(({ long }) => long === "--cluster");
}

/** The handler rethrows, and suggests `--cluster` if an operand was a cluster name. */
function addClusterHint(
  { registeredArguments }: Command,
  { io, args }: CommandContext,
): (error: unknown) => Promise<never> {
  const takesBoth = registeredArguments.some((argument) => argument.name().includes("cluster/"));
  const words = takesBoth ? args.filter((word) => !word.includes("/")) : args;
  return async (error) => {
    if (exitCodeOf(error) !== EXIT.usage || hintOf(error) !== undefined) throw error;
    const { suggestClusterOption } = await import("./control/discovery.ts");
    throw Object.assign(error as Error, { hint: suggestClusterOption(io.env, words) });
  };
}

/**
 * Makes `command` print an example after a usage error for a missing argument, or for a cluster
 * name that was passed as an operand.
 */
function addExampleToErrors(command: Command, definition: CliCommand, io: Io): void {
  const { called } = io;
  const { outputError } = command.configureOutput();
  command.configureOutput({
    outputError(text, write) {
      outputError?.(text, write);
      const line = findExampleLine(text, command, definition);
      if (line === undefined) return;
      // Converts a path such as `examples/x.yaml` to its location in the installed package. The
      // path is resolved relative to the package's manual, whose folder is next to `examples`.
      const manualPath = (path: string): string => shellWord(manualPage(`../${path}`, io.cwd));
      write(
        `  Example: ${
          applyInvocationToText(line, called).replace(/(?<= )examples\/\S+$/, manualPath)
        }\n`,
      );
    },
  });
}

/** Makes `command` throw instead of printing, so that the error can get a hint. */
function throwOnUnknownOption(command: Command): void {
  const { outputError } = command.configureOutput();
  command.configureOutput({
    outputError(text, write) {
      const [, word] = /^error: unknown option '(.*)'$/m.exec(text) ?? [];
      if (word !== undefined) throw new UnknownOptionError(plainError(text), command.name(), word);
      outputError?.(text, write);
    },
  });
}

/** `text` is commander's error message. Returns `undefined` if it needs no example. */
function findExampleLine(
  text: string,
  command: Command,
  { examples }: CliCommand,
): string | undefined {
  if (text.includes("missing required argument")) return examples[0]?.[0];
  return takesCluster(command) && text.includes("Expected 0 arguments")
    ? `troupe ${command.name()} -c brisk-otter`
    : undefined;
}

function createCommandContext(
  options: Readonly<Record<string, unknown>>,
  args: readonly string[],
  io: Io,
  { signal, interrupt }: StopControls,
): CommandContext {
  const option = options["color"] === "always" || options["color"] === "never"
    ? options["color"]
    : "auto";
  const styleOf = (stream: { readonly isTTY?: boolean | undefined }): Style =>
    makeStyle(wantsColor({ option, env: io.env, isTTY: stream.isTTY === true }));
  return {
    io,
    signal,
    interrupt,
    out: styleOf(io.stdout),
    err: styleOf(io.stderr),
    quiet: options["quiet"] === true,
    json: options["json"] === true,
    args,
  };
}

function createOutputConfiguration(io: Io, json: boolean): OutputConfiguration {
  return {
    outputError: (text, write) => write(json ? errorLine(new UsageError(plainError(text))) : text),
    writeOut: (text) => void io.stdout.write(text),
    writeErr: (text) => void io.stderr.write(text),
    getOutHelpWidth: () => terminalWidth(io.stdout, io.env),
    getErrHelpWidth: () => terminalWidth(io.stderr, io.env),
    getOutHasColors: () => false,
    getErrHasColors: () => false,
  };
}

function plainError(text: string): string {
  return text.replace(/^error: /, "").trim();
}

/** Formats each example with its caption on the next line, so that both fit a narrow terminal. */
function formatExamples(lines: CliCommand["examples"]): string {
  return ["Examples:", ...lines.map(([line, caption]) => `  ${line}\n      ${caption}`)].join("\n");
}

function formatExitCodes(): string {
  const cells = EXIT_CODES.flatMap(({ code, brief }) => brief ? [`${code} ${brief}`] : []);
  return `Exit codes:${
    cells.map((cell, at) => `${at % 3 === 0 ? "\n  " : "     "}${cell}`).join("")
  }`;
}
