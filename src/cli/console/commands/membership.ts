// The console commands for leadership and membership: `election`, `voters` and `net`.

import { ELECTION_HELP } from "../../faults/actions.ts";
import * as operations from "../../faults/operations.ts";
import { VOTER_VERBS } from "../../faults/voters.ts";
import { NET_VERBS } from "../../machines.ts";
import type { ConsoleCommand } from "../session.ts";
import { runOperation } from "./run_operation.ts";

export const election: ConsoleCommand = {
  name: "election",
  aliases: ["e"],
  usage: "[peer] [--win]",
  summary: "start a new tracker election",
  more: ELECTION_HELP.join("\n"),
  arity: [0, 2],
  completes: ["peer"],
  flags: ["--win"],
  run: runOperation(operations.election),
};

export const voters: ConsoleCommand = {
  name: "voters",
  aliases: [],
  usage: "[add <peer> | remove <peer> | force --unsafe]",
  summary: "show or change the voter set",
  arity: [0, 2],
  completes: [VOTER_VERBS, "peer"],
  flags: ["--unsafe"],
  run: runOperation(operations.voters),
};

export const net: ConsoleCommand = {
  name: "net",
  aliases: [],
  usage: "[forget <machine> | admit <machine>]",
  summary: "list, forget or admit machines",
  arity: [0, 2],
  completes: [NET_VERBS],
  run: runOperation(operations.net),
};
