// `troupe down`: asks clusters to shut down and waits until they have.

import type { Command } from "commander";
import { printable } from "../../../actors/util/text.ts";
import { neededVoters, neededVoterText } from "../../../p2p/cluster/voters/voter_outlook.ts";
import { connectToCluster, connectToClusters } from "../../control/discovery.ts";
import type { RemoteCluster } from "../../control/remote_cluster.ts";
import { ConsoleError, SUSPENDED_HINT, UsageError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import { jsonLine } from "../../text/json.ts";
import { closeWindows } from "../../up/windows.ts";
import { unlessAborted } from "../../waiting.ts";
import type { CliCommand, CommandContext } from "../command.ts";
import { addClusterOption, type ClusterOption, confirmImplicitCluster } from "./with_cluster.ts";
import { settledWithin } from "../../../actors/clock.ts";
import { REAL_TIMERS } from "../../../actors/runtime/threads/real_timers.ts";

/** How long a cluster may take to stop all its threads. */
const SHUTDOWN_TIMEOUT_MS = 60_000;
/** How long a peer may take to report the voter set. */
const STATUS_TIMEOUT_MS = 1_000;

export const down: CliCommand = {
  examples: [
    ["troupe down", "shut down the only running cluster"],
    ["troupe down --all", "shut down all your clusters on this machine"],
  ],
  completes: ["cluster"],
  configure(command: Command): void {
    addClusterOption(command.argument("[cluster]", "cluster name, as shown by troupe ps"))
      .option("--all", "shut down all your clusters on this machine");
  },
  run: runDown,
};

async function runDown(
  { all = false, cluster: chosen }: ClusterOption & { readonly all?: boolean },
  context: CommandContext,
): Promise<number> {
  const { io, json, quiet, args: [name = chosen] } = context;
  // The operand and `--cluster` must not name different clusters, because picking one of the two
  // could stop the wrong cluster.
  if (chosen !== undefined && name !== chosen) {
    throw new UsageError(`Specify either ${name} or --cluster ${chosen}, not both`);
  }
  if (all && name !== undefined) throw new UsageError(`Specify either --all or ${name}, not both`);
  const { clusters, silent } = all
    ? await connectToClusters(io.env)
    : { clusters: [await connectToCluster(io.env, name)], silent: [] };
  const [only] = clusters;
  if (!all && name === undefined && only !== undefined) {
    await confirmImplicitCluster(only, context, "ends").catch(async (error) => {
      await only[Symbol.asyncDispose]();
      throw error;
    });
  }
  const warnings = await Promise.all(clusters.map(quorumWarning));
  await Promise.all(clusters.map(stopCluster));
  for (const warning of warnings) if (warning !== undefined) io.stderr.write(`${warning}\n`);
  const names = clusters.map(({ info }) => info.name);
  if (json) io.stdout.write(jsonLine({ stopped: names }));
  else if (!quiet) { for (const stopped of names) io.stdout.write(`stopped ${stopped}\n`); }
  // Close the tmux windows last, because this command may be running in one of them.
  for (const stopped of names) await closeWindows(io, stopped);
  if (silent.length === 0) return EXIT.ok;
  const running = silent.map(({ name, why }) => `${name} was not stopped: ${why}`);
  throw new ConsoleError(running.join("; "), { hint: SUSPENDED_HINT });
}

/** Returns a warning if the other machines need a voter of `cluster` for a quorum. */
async function quorumWarning(cluster: RemoteCluster): Promise<string | undefined> {
  const view = cluster.view();
  const own = view.find(({ up, machine }) => up && machine === undefined);
  if (own === undefined || view.every(({ machine }) => machine === undefined)) return undefined;
  // Limit the wait for the peer's status, so that a hung peer cannot prevent the shutdown.
  const status = await unlessAborted(
    cluster.peer(own.id).status(),
    AbortSignal.timeout(STATUS_TIMEOUT_MS),
  ).catch(() => undefined);
  const [needed] = status === undefined ? [] : neededVoters(status, view);
  return needed && printable(neededVoterText(needed));
}

/** Shuts down a cluster and closes the connection to it. Throws if the shutdown times out. */
async function stopCluster(cluster: RemoteCluster): Promise<void> {
  await using closing = cluster;
  const { name, pid } = closing.info;
  const gone = closing.down();
  if (await settledWithin(REAL_TIMERS, gone, SHUTDOWN_TIMEOUT_MS)) return await gone;
  gone.catch(() => {});
  throw new ConsoleError(`${name} did not stop within ${SHUTDOWN_TIMEOUT_MS / 1_000} s`, {
    hint: `To force it to stop, kill process ${pid}.`,
  });
}
