// The table of the console's commands.

import type { ConsoleCommand } from "../session.ts";
import { election, net, voters } from "./membership.ts";
import { crash, fault, heal, link, partition, restart, timers } from "./faults.ts";
import { listMy, listNet, names, refresh, search, share, unshare, verify } from "./files.ts";
import { cancel, get, unfollow } from "./get.ts";
import { makeHelp } from "./help.ts";
import { detach, quit, stop, use } from "./lifecycle.ts";
import { limit } from "./limit.ts";
import { history, log, peers, status, transfers, tree } from "./state.ts";

/** The commands that plain `help` lists. */
const COMMON: readonly ConsoleCommand[] = [
  search,
  get,
  listMy,
  listNet,
  refresh,
  status,
  peers,
  election,
  crash,
  quit,
];

/** Every console command, in the order of `help all`. */
export const CONSOLE_COMMANDS: readonly ConsoleCommand[] = [
  search,
  listMy,
  listNet,
  refresh,
  status,
  election,
  quit,
  detach,
  get,
  transfers,
  cancel,
  limit,
  unfollow,
  share,
  unshare,
  verify,
  use,
  peers,
  tree,
  net,
  crash,
  restart,
  stop,
  partition,
  heal,
  link,
  timers,
  fault,
  voters,
  names,
  log,
  history,
  makeHelp(() => ({ common: COMMON, all: CONSOLE_COMMANDS })),
];
