// Shared code for the commands that act on a running cluster: selecting the cluster, asking for
// confirmation, and printing the result.

import { relative } from "node:path";
import { createInterface } from "node:readline/promises";
import { type Command, Option } from "commander";
import type { CommandReport } from "../../faults/actions.ts";
import { applyInvocationToText } from "../../invocation.ts";
import type { RemoteCluster } from "../../control/remote_cluster.ts";
import {
  type ClusterNameFormatter,
  connectToCluster,
  connectToProcess,
  formatClusterOption,
  formatHomeFolder,
  getDefaultClusterName,
  parseClusterTarget,
  type RemoteProcess,
  socketNames,
} from "../../control/discovery.ts";
import { ConsoleError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import { canRedraw, type Io } from "../../io.ts";
import { parseDurationOption } from "../../parser/parse_options.ts";
import { jsonLine } from "../../text/json.ts";
import { type CliCommand, type CommandContext, warnUnusedOption } from "../command.ts";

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

export interface DurationOption extends ClusterOption {
  /** The duration of the fault in milliseconds. */
  readonly for?: number;
}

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

/** Creates the `run` function of a command that changes a cluster and prints a report. */
export function clusterAction<Options extends ClusterOption>(
  work: (
    cluster: RemoteCluster,
    options: Options,
    args: readonly string[],
  ) => Promise<CommandReport>,
): CliCommand["run"] {
  return (options, context) =>
    runAndPrintReport(
      context,
      (options as Options).cluster,
      (cluster) => work(cluster, options as Options, context.args),
    );
}

/**
 * Creates the `run` function of a command whose first operand is a peer, such as `3` or
 * `brisk-otter/3`. `work` receives the peer part of that operand and the remaining operands.
 */
export function peerAction<Options extends ClusterOption>(
  work: (
    cluster: RemoteCluster,
    peer: string,
    options: Options,
    more: readonly string[],
  ) => Promise<CommandReport>,
): CliCommand["run"] {
  return async (options, context) => {
    const [first, ...more] = context.args;
    const { cluster: named, peer = "" } = parseClusterTarget(first);
    const typed = getRequestedCluster(named, options as Options, context);
    return await runAndPrintReport(context, typed, async (cluster) => {
      if (peer.toLowerCase() === "tracker") await waitForTracker(cluster, context);
      return await work(cluster, peer, options as Options, more);
    });
  };
}

/** How long a command such as `troupe crash tracker` waits if there is no tracker. */
const TRACKER_TIMEOUT_MS = 5_000;

/** Waits until the cluster has a tracker. Returns without an error if the wait times out. */
async function waitForTracker(cluster: RemoteCluster, { signal }: CommandContext): Promise<void> {
  if (cluster.view().some(({ up, role }) => up && role === "tracker")) return;
  await cluster.tracker({ timeout: TRACKER_TIMEOUT_MS, signal }).catch(() =>
    signal.throwIfAborted()
  );
}

async function runAndPrintReport(
  context: CommandContext,
  typed: string | undefined,
  work: (cluster: RemoteCluster) => Promise<CommandReport>,
): Promise<number> {
  return await withCluster(context, typed, async (cluster) => {
    const { text, fields } = await work(cluster);
    const { io, json } = context;
    io.stdout.write(
      json
        ? jsonLine({ cluster: cluster.info.name, ...fields })
        : `${applyInvocationToText(text, io.called)}\n`,
    );
    return EXIT.ok;
  }, { naming: formatClusterOption, effect: "changes" });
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
