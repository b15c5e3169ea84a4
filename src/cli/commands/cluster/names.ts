// `troupe names`: prints the entries of a cluster's registry.

import type { Command } from "commander";
import { formatClusterOption, suggestClusterOption } from "../../control/discovery.ts";
import { EXIT } from "../../exit_codes.ts";
import { formatRegistryNames, listRegistryNames } from "../../registry_names.ts";
import { jsonLine } from "../../text/json.ts";
import type { CliCommand } from "../command.ts";
import { addClusterOption, type ClusterOption, withCluster } from "./with_cluster.ts";

export const names: CliCommand = {
  examples: [
    ["troupe names", "list every name with its owner and metadata"],
    ["troupe names p2p.tracker", "list the current tracker and the tracker of each epoch"],
  ],
  completes: [["p2p.peer.", "p2p.tracker."]],
  configure: (command: Command) =>
    void addClusterOption(
      command.argument("[prefix]", "list only names that start with this prefix"),
    ),
  async run(options, context) {
    const { io, json, args: [prefix] } = context;
    return await withCluster(context, (options as ClusterOption).cluster, async (cluster) => {
      const known = await listRegistryNames(cluster, prefix);
      const { name } = cluster.info;
      io.stdout.write(
        json ? jsonLine({ cluster: name, names: known }) : `${formatRegistryNames(known)}\n`,
      );
      const hint = known.length === 0 && prefix
        ? suggestClusterOption(io.env, [prefix])
        : undefined;
      if (hint !== undefined) io.stderr.write(`  ${hint}\n`);
      return EXIT.ok;
    }, { naming: formatClusterOption });
  },
};
