// The commands for leadership and membership: `election`, `voters` and `net`.

import type { Command } from "commander";
import { ELECTION_HELP } from "../../faults/actions.ts";
import * as operations from "../../faults/operations.ts";
import { VOTER_VERBS } from "../../faults/voters.ts";
import { NET_VERBS } from "../../machines.ts";
import type { CliCommand } from "../command.ts";
import { runOperation, runPeerOperation } from "./run_operation.ts";
import { addClusterOption } from "./with_cluster.ts";

export const election: CliCommand = {
  examples: [
    ["troupe election 2", "make peer-2 start an election; the current tracker resigns"],
    ["troupe election 2 --win", "make peer-2 the tracker"],
    [
      "troupe election brisk-otter/random",
      "make a random peer in the cluster brisk-otter start an election",
    ],
  ],
  completes: ["peer"],
  configure(command: Command): void {
    command.description(`${command.description()}\n\n${ELECTION_HELP.join(" ")}`);
    addClusterOption(
      command.argument(
        "<[cluster/]peer>",
        "voter that starts the election, such as peer-3, 3, tracker or random",
      ).option("--win", "veto the other candidates, and wait until the peer is the tracker"),
    );
  },
  run: runPeerOperation(operations.election),
};

export const voters: CliCommand = {
  examples: [
    ["troupe voters", "list the voters, and warn if one more failure would prevent an election"],
    [
      "troupe voters remove 2",
      "stop peer-2 from voting; fails if the other voters could not elect a tracker",
    ],
    [
      "troupe voters add 2",
      "make peer-2 a voter; if peer-2 lost its saved votes, it gets a new voter ID",
    ],
    [
      "troupe voters force --unsafe",
      "recover after a majority of the voters or their vote records are permanently lost",
    ],
  ],
  completes: [VOTER_VERBS, "peer"],
  configure(command: Command): void {
    addClusterOption(
      command.argument(
        "[change]",
        "action to take: add a voter, remove a voter, or force a new voter set. Omit the action to list the voters.",
      )
        .argument("[peer]", "peer to add or remove, such as peer-3, 3, tracker or random"),
    ).option(
      "--unsafe",
      "required by 'voters force'; confirms that the cluster may permanently ignore the missing voters",
    );
  },
  run: runOperation(operations.voters),
};

export const net: CliCommand = {
  examples: [
    ["troupe net", "list each machine's name, peers, address and key"],
    [
      "troupe net forget laptop",
      "disconnect the machine laptop, remove its voters and ban it",
    ],
    ["troupe net admit laptop", "allow the machine laptop to rejoin"],
  ],
  completes: [NET_VERBS],
  configure(command: Command): void {
    addClusterOption(
      command.argument(
        "[change]",
        "action to take: forget (ban a machine) or admit (lift the ban). Omit the action to list the machines.",
      )
        .argument("[machine]", "name of the machine to ban or readmit"),
    );
  },
  run: runOperation(operations.net),
};
