// The command line's front end for the table of fault and membership commands.

import { formatClusterOption, parseClusterTarget } from "../../control/discovery.ts";
import type { RemoteCluster } from "../../control/remote_cluster.ts";
import { EXIT } from "../../exit_codes.ts";
import { resolvePeerArgument } from "../../faults/arguments.ts";
import type { Operation } from "../../faults/operation.ts";
import { applyInvocationToText } from "../../invocation.ts";
import { jsonLine } from "../../text/json.ts";
import type { CliCommand, CommandContext } from "../command.ts";
import { type ClusterOption, getRequestedCluster, withCluster } from "./with_cluster.ts";

/** How long a command such as `troupe crash tracker` waits if there is no tracker. */
const TRACKER_TIMEOUT_MS = 5_000;

/** The word of the console's syntax for each option that takes no value. */
const FLAG_WORDS: Readonly<Record<string, string>> = {
  hold: "hold",
  block: "block",
  oneWay: "one-way",
  win: "--win",
  unsafe: "--unsafe",
};

/** The options whose name and value are two words of the console's syntax. */
const VALUE_OPTIONS = ["delay", "jitter", "drop", "dup", "reorder", "only"];

/** Converts operands and options to the console's syntax, in which `for <time>` comes last. */
export function toWords(
  operands: readonly string[],
  options: Readonly<Record<string, unknown>>,
): string[] {
  const given = Object.entries(options).flatMap(([name, value]) => {
    if (value === true) return FLAG_WORDS[name] ?? [];
    if (name === "how") return String(value);
    return VALUE_OPTIONS.includes(name) ? [name, String(value)] : [];
  });
  if (operands.at(-2)?.toLowerCase() === "for") return operands.toSpliced(-2, 0, ...given);
  const duration = options["for"] === undefined ? [] : ["for", `${options["for"]}ms`];
  return [...operands, ...given, ...duration];
}

/** Creates the `run` function of a command. */
export function runOperation(operation: Operation): CliCommand["run"] {
  return (options, context) =>
    withChangedCluster(
      context,
      (options as ClusterOption).cluster,
      (cluster) => runAndPrint(operation, toWords(context.args, options), cluster, context),
    );
}

/** Like {@linkcode runOperation}, if the first operand is a peer such as `3` or `brisk-otter/3`. */
export function runPeerOperation(operation: Operation): CliCommand["run"] {
  return async (options, context) => {
    const [first, ...more] = context.args;
    const { cluster: named, peer = "" } = parseClusterTarget(first);
    const typed = getRequestedCluster(named, options, context);
    return await withChangedCluster(context, typed, async (cluster) => {
      if (peer.toLowerCase() === "tracker") await waitForTracker(cluster, context);
      return await runAndPrint(operation, toWords([peer, ...more], options), cluster, context);
    });
  };
}

function withChangedCluster(
  context: CommandContext,
  typed: string | undefined,
  work: (cluster: RemoteCluster) => Promise<number>,
): Promise<number> {
  return withCluster(context, typed, work, { naming: formatClusterOption, effect: "changes" });
}

/** Waits until the cluster has a tracker. Returns without an error if the wait times out. */
async function waitForTracker(cluster: RemoteCluster, { signal }: CommandContext): Promise<void> {
  if (cluster.view().some(({ up, role }) => up && role === "tracker")) return;
  await cluster.tracker({ timeout: TRACKER_TIMEOUT_MS, signal }).catch(() =>
    signal.throwIfAborted()
  );
}

async function runAndPrint(
  operation: Operation,
  words: readonly string[],
  cluster: RemoteCluster,
  { io, json, signal }: CommandContext,
): Promise<number> {
  const result = { cluster: cluster.info.name };
  await operation(words, {
    cluster,
    faultCommands: cluster.faultCommands,
    peer: cluster.peers[0]!,
    signal,
    resolvePeer: (word) => resolvePeerArgument(word, cluster.view()),
    report({ text, fields }) {
      Object.assign(result, fields);
      if (!json) io.stdout.write(`${applyInvocationToText(text, io.called)}\n`);
    },
  });
  if (json) io.stdout.write(jsonLine(result));
  return EXIT.ok;
}
