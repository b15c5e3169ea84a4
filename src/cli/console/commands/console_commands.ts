import type { ConsoleCommand } from "../command.ts";
import { election, voters } from "./election.ts";
import { crash, restart } from "./faults.ts";
import { net } from "./net.ts";
import { heal, link, partition, timers } from "./network.ts";
import { cancel, get, unfollow } from "./get.ts";
import { makeHelp } from "./help.ts";
import { listMy, listNet, names, refresh, share, unshare, verify } from "./files.ts";
import { detach, quit, stop, use } from "./moving.ts";
import { search } from "./search.ts";
import { history, log, peers, status, transfers } from "./state.ts";

/** Every command of the console, in the order of `help`: what one needs first, then all else. */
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
  unfollow,
  share,
  unshare,
  verify,
  use,
  peers,
  net,
  crash,
  restart,
  stop,
  partition,
  heal,
  link,
  timers,
  voters,
  names,
  log,
  history,
  makeHelp(() => CONSOLE_COMMANDS),
];
