import type { Command } from "commander";
import { changeMachines, NET_VERBS } from "../machines.ts";
import type { CliCommand } from "./command.ts";
import { addClusterOption, changing } from "./on_cluster.ts";

/** `troupe net`: the machines of a network, and which of them may join. */
export const net: CliCommand = {
  examples: [
    ["troupe net", "their names, peers, addresses and keys"],
    [
      "troupe net forget laptop",
      "it votes no longer, its connection ends, and all machines refuse it",
    ],
    ["troupe net admit laptop", "it may join again"],
  ],
  completes: [NET_VERBS],
  configure(command: Command): void {
    addClusterOption(
      command.argument("[change]", "forget or admit; only lists them unless given")
        .argument("[machine]", "its name"),
    );
  },
  run: changing((cluster, _options, words) => changeMachines(cluster, words)),
};
