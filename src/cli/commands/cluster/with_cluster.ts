// Shared code for the commands that act on a running cluster: selecting the cluster, and asking for
// confirmation.

import { relative } from "node:path";
import { createInterface } from "node:readline/promises";
import { type Command, Option } from "commander";
import type { RemoteCluster } from "../../control/remote_cluster.ts";
import {
  type ClusterNameFormatter,
  connectToCluster,
  connectToProcess,
  formatHomeFolder,
  getDefaultClusterName,
  type RemoteProcess,
  socketNames,
} from "../../control/discovery.ts";
import { ConsoleError } from "../../errors.ts";
import { canRedraw, type Io } from "../../io.ts";
import { parseDurationOption } from "../../parser/parse_options.ts";
import { type CommandContext, warnUnusedOption } from "../command.ts";

export function addClusterOption(command: Command): Command {
  return command.addOption(
    new Option(
      "-c, --cluster <name>",
      "cluster name, needed if several clusters are running (env: TROUPE_CLUSTER)",
    ),
  );
}

/** The operand and `--cluster` each select a cluster or a plain actor system. */
export function addProcessOperand(command: Command): Command {
  return addClusterOption(
    command.argument("[cluster]", "name from troupe ps (default: the only cluster or program)"),
  );
}

export interface ClusterOption {
  readonly cluster?: string;
}

/** The operand takes precedence over `--cluster`. Warns if the two differ. */
export function getRequestedCluster(
  operand: string | undefined,
  { cluster: chosen }: ClusterOption,
  context: CommandContext,
): string | undefined {
  if (operand !== undefined && chosen !== undefined && operand !== chosen) {
    warnUnusedOption(
      context,
      `Ignoring --cluster ${chosen} because the arguments name the cluster ${operand}`,
    );
  }
  return operand ?? chosen;
}

/** Adds `--cluster` and `--for` to a fault command. `description` is the help text of `--for`. */
export function addDurationOptions(command: Command, description: string): Command {
  return addClusterOption(command)
    .addOption(new Option("--for <time>", description).argParser(parseDurationOption));
}

/** The help text of `--for` for faults that `troupe heal` removes. */
export const FAULT_DURATION_HELP = "duration of the fault, such as 2s (default: until troupe heal)";

/**
 * Connects to a cluster, runs `work`, and closes the connection.
 *
 * @param typedName the cluster name that the user typed on the command line, if any
 */
export async function withCluster<T>(
  context: CommandContext,
  typedName: string | undefined,
  work: (cluster: RemoteCluster) => Promise<T>,
  { naming, effect = "looks" }: {
    readonly naming?: ClusterNameFormatter;
    readonly effect?: CommandEffect;
  } = {},
): Promise<T> {
  const cluster = await connectToCluster(context.io.env, typedName, naming);
  return await useConnection(cluster, context, typedName, effect, work);
}

/** Like {@linkcode withCluster}, for a read-only command that also supports observed systems. */
export async function withProcess<T>(
  context: CommandContext,
  typedName: string | undefined,
  work: (remote: RemoteProcess) => Promise<T>,
): Promise<T> {
  const remote = await connectToProcess(context.io.env, typedName);
  return await useConnection(remote, context, typedName, "looks", work);
}

/**
 * Runs `work` on a connected cluster or actor system, and then closes the connection.
 *
 * @param typedName the process name that the user typed on the command line. If there is none, the user
 * may first be asked to confirm the automatically selected process.
 */
export async function useConnection<R extends RemoteProcess, T>(
  connected: R,
  context: CommandContext,
  typedName: string | undefined,
  effect: CommandEffect,
  work: (remote: R) => Promise<T>,
): Promise<T> {
  await using remote = connected;
  if (typedName === undefined) await confirmImplicitCluster(remote, context, effect);
  const result = await work(remote);
  if (remote.gone.aborted) printStopped(remote, context);
  return result;
}

/**
 * Prints that the remote process has stopped. Without this message, a user who follows its output
 * could think that the process is merely idle. Prints nothing if the user interrupted the command.
 */
export function printStopped(
  { info }: RemoteProcess,
  { io, signal, json, quiet }: CommandContext,
): void {
  if (!signal.aborted && !json && !quiet) io.stderr.write(`${info.name} has stopped\n`);
}

/** Whether a command only reads a cluster, changes it, or shuts it down. */
type CommandEffect = "looks" | "changes" | "ends";

/**
 * Guards against acting on the wrong cluster when the user did not type a cluster name. Prints the
 * name of the selected cluster if it runs in another folder, or if `TROUPE_CLUSTER` selected it
 * from several clusters.
 *
 * In those cases, a user on a terminal must also confirm a shutdown. Other changes need
 * confirmation only if `TROUPE_CLUSTER` is not set.
 *
 * @throws ConsoleError if the user declines
 */
export async function confirmImplicitCluster(
  { info }: RemoteProcess,
  { io, json, quiet, signal }: CommandContext,
  effect: CommandEffect,
): Promise<void> {
  const { name, folder } = info;
  const startedIn = ("startedIn" in info ? info.startedIn : undefined) ?? folder;
  const isNamed = getDefaultClusterName(io.env) !== undefined;
  const isInCwd = isUnderCwd(folder, io) || isUnderCwd(startedIn, io);
  if (isInCwd && (!isNamed || socketNames(io.env).length < 2)) return;
  const description = `${name} is running in ${formatHomeFolder(info)}${
    isNamed ? " (selected by TROUPE_CLUSTER)" : ""
  }`;
  const asks = effect === "ends" || (effect === "changes" && !isNamed);
  if (asks && !json && canRedraw(io.stdin, io.env) && canRedraw(io.stderr, io.env)) {
    if (await askYesNo(`${description}. Continue?`, io, signal)) return;
    throw new ConsoleError(`Cancelled; ${name} was not changed`);
  }
  if (!json && !quiet) io.stderr.write(`${description}\n`);
}

function isUnderCwd(folder: string, { cwd }: Io): boolean {
  return !/^\.\.|^(\/|[a-z]:)/i.test(relative(cwd, folder));
}

async function askYesNo(question: string, io: Io, signal: AbortSignal): Promise<boolean> {
  const terminal = createInterface({ input: io.stdin, output: io.stderr });
  // Ctrl-C and Ctrl-D close the interface without answering the question.
  const closed = new Promise<undefined>((resolve) =>
    terminal.once("close", () => resolve(undefined))
  );
  try {
    const answered = terminal.question(`${question} [y/N] `, { signal });
    const answer = await Promise.race([answered, closed]);
    if (answer === undefined) io.stderr.write("\n");
    return /^y(es)?$/i.test(answer?.trim() ?? "");
  } finally {
    terminal.close();
  }
}
