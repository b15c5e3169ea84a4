// `troupe tree`: shows the supervisors and actors of a cluster or an observed system.

import type { Command } from "commander";
import { ActorTable } from "../../../actors/observer/actor_table.ts";
import { RemoteSystem } from "../../control/remote_system.ts";
import { EXIT } from "../../exit_codes.ts";
import { terminalWidth } from "../../io.ts";
import { jsonLine } from "../../text/json.ts";
import { formatInspection, formatTree } from "../../text/tree.ts";
import type { WatchOption } from "../../terminal/watch.ts";
import { addWatchOption, watch } from "../../terminal/watch.ts";
import type { CliCommand } from "../command.ts";
import type { ClusterOption } from "./with_cluster.ts";
import { addProcessOperand, getRequestedCluster, withProcess } from "./with_cluster.ts";

export const tree: CliCommand = {
  examples: [
    ["troupe tree", "show the supervision tree of the only cluster or program"],
    ["troupe tree --watch", "refresh the tree every second"],
    ["troupe tree brisk-otter --json", "print the tree as JSON, including threads and heap sizes"],
  ],
  completes: ["cluster"],
  configure(command: Command): void {
    addWatchOption(
      addProcessOperand(command),
    );
  },
  async run(options, context) {
    const { io, json, signal } = context;
    const typed = getRequestedCluster(context.args[0], options as ClusterOption, context);
    return await withProcess(context, typed, async (remote) => {
      const table = new ActorTable();
      const render = async (): Promise<string> => {
        const width = io.stdout.isTTY ? terminalWidth(io.stdout, io.env) : undefined;
        if (!json && remote instanceof RemoteSystem) {
          return formatTree(await remote.snapshot(), width);
        }
        const info = await remote.inspect();
        return json
          ? jsonLine({ cluster: remote.info.name, ...info })
          : formatInspection(info, width, table);
      };
      if ((options as WatchOption).watch === true) {
        await watch({
          ends: AbortSignal.any([signal, remote.gone]),
          render: async () => ({ text: await render() }),
        }, context);
      } else io.stdout.write(json ? await render() : `${await render()}\n`);
      return EXIT.ok;
    });
  },
};
