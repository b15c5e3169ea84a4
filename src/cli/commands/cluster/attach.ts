// `troupe attach`: opens a console on a cluster that runs in another process.

import type { Command } from "commander";
import { resolvePeerArgument } from "../../faults/arguments.ts";
import type { ConsoleEnvironment } from "../../console/open.ts";
import { runScriptConsole, runTerminalConsole } from "../../console/open.ts";
import { connectToCluster, parseClusterTarget } from "../../control/discovery.ts";
import { timerSettingsOf } from "../../control/cli_cluster.ts";
import { EXIT } from "../../exit_codes.ts";
import { canRedraw } from "../../io.ts";
import { createLiveRegion } from "../../terminal/live_region.ts";
import type { CliCommand, CommandContext } from "../command.ts";
import {
  addClusterOption,
  type ClusterOption,
  confirmImplicitCluster,
  getRequestedCluster,
} from "./with_cluster.ts";

export const attach: CliCommand = {
  examples: [
    ["troupe attach peer-3", "open the console of peer-3; Ctrl-D detaches"],
    ["troupe attach brisk-otter/2", "open the console of peer-2 in the cluster brisk-otter"],
    ["echo status | troupe attach peer-3", "run a console command from a script"],
  ],
  completes: ["peer"],
  configure(command: Command): void {
    addClusterOption(
      command.argument(
        "[[cluster/]peer]",
        "peer to attach to, such as peer-3, 3 or tracker (default: peer-1)",
      ),
    )
      .option("--till-down", "exit with code 0 instead of 1 when the cluster stops");
  },
  run: runAttach,
};

async function runAttach(
  options: ClusterOption & { readonly tillDown?: boolean },
  context: CommandContext,
): Promise<number> {
  const { io, signal, args: [target] } = context;
  const { cluster: named, peer = "1" } = parseClusterTarget(target);
  const typed = getRequestedCluster(named, options, context);
  await using cluster = await connectToCluster(io.env, typed, (cluster) => `${cluster}/${peer}`);
  if (typed === undefined) await confirmImplicitCluster(cluster, context, "looks");
  await cluster.follow();
  const at = resolvePeerArgument(peer, cluster.view());
  const terminal = canRedraw(io.stdin, io.env) && canRedraw(io.stdout, io.env);
  const out = terminal ? io.stdout : io.stderr;
  using region = createLiveRegion(out, io.env, terminal);
  const ends = AbortSignal.any([signal, cluster.gone]);
  const guest = { cluster: cluster.info.name, peer: at };
  const environment: ConsoleEnvironment = {
    cluster,
    faultCommands: cluster.faultCommands,
    timerSettings: timerSettingsOf(cluster.info),
    region,
    context,
    ends,
    guest,
  };
  if (terminal && !context.quiet) {
    region.log(
      `Attached to ${at} of ${cluster.info.name}. To leave the peer running, type detach or press Ctrl-D. Typing quit stops ${at}.`,
    );
  }
  const { exitCode, quit } =
    await (terminal ? runTerminalConsole(environment) : runScriptConsole(environment, true));
  // If the cluster stopped while the console was attached, the command normally fails. It does not
  // fail if the user typed `quit`, which can itself stop the cluster, or passed `--till-down`,
  // which declares that the cluster is expected to stop.
  if (quit || options.tillDown || !cluster.gone.aborted) return exitCode;
  region.log(`${cluster.info.name} has stopped`);
  return EXIT.failed;
}
