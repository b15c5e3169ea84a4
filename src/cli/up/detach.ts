// Starts a cluster in a background process, and waits until it is ready or has failed.

import { randomInt } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import type { CommandContext } from "../commands/command.ts";
import {
  controlFolder,
  ensurePrivateFolder,
  findFreeName,
  generateClusterName,
} from "../../actors/control/sockets.ts";
import { ConsoleError, RemoteError } from "../errors.ts";
import { checkClusterName } from "../control/server.ts";
import { socketNames } from "../control/discovery.ts";
import { freeSession } from "./windows.ts";
import { ALREADY_RUNNING } from "./machine_name.ts";
import { resolveMachineName } from "./network.ts";
import type { UpOptions } from "./options.ts";
import { backgroundArguments } from "./options.ts";
import { WAITING_PREFIX } from "../../p2p/cluster/events/kinds/machines.ts";
import { isRecord } from "../../actors/util/records.ts";

/** The interval at which the log of a starting cluster is checked for a "waiting for" line. */
const LOG_POLL_MS = 1_000;

export interface DetachedCluster {
  readonly name: string;
  readonly pid: number;
  readonly seed: string;
  readonly folder: string;
  readonly peers: readonly string[];
  /** The path of the file that receives the cluster's stderr. */
  readonly log: string;
  /** The URL of the cluster's web UI, if it serves one. */
  readonly page?: string | undefined;
}

/**
 * Starts a cluster that outlives this process, and resolves when its peers are up.
 *
 * @param onWaiting called with the log line if the cluster is waiting for other machines
 */
export async function detach(
  options: UpOptions,
  { io, signal }: CommandContext,
  onWaiting: (line: string) => void = () => {},
): Promise<DetachedCluster> {
  const { env } = io;
  const folder = controlFolder(env);
  ensurePrivateFolder(folder);
  const seed = options.seed ?? String(randomInt(2 ** 32));
  const name = options.name ?? findFreeName(generateClusterName(seed), new Set(socketNames(env)));
  await checkClusterName(env, name);
  if (options.tmux || options.terminals) await freeSession(io, name);
  const log = join(folder, `${name}.log`);
  const poller = setInterval(async () => {
    const lines = (await readFile(log, "utf8").catch(() => "")).split("\n");
    const line = lines.find((line) => line.startsWith(WAITING_PREFIX));
    if (line === undefined) return;
    clearInterval(poller);
    onWaiting(line);
  }, LOG_POLL_MS);
  const launch = async (naming: { readonly name?: string }): Promise<string> => {
    const started = await io.launch(
      backgroundArguments({ ...options, seed, ...naming }),
      log,
      signal,
    );
    if (started.firstLine === undefined) throw await readStartupError(log, started.exitCode);
    return started.firstLine;
  };
  // In a multi-machine network, `--name` also selects the machine and its state folder. The
  // generated name is therefore passed only if the default machine of this directory is already
  // running. Without `--name`, the background process derives the cluster name from the same seed.
  const machine = options.name === undefined ? resolveMachineName(options, io.cwd) : undefined;
  const launchMachine = (): Promise<string> =>
    launch({}).catch((error) => {
      if (error.problem !== ALREADY_RUNNING) throw error;
      return launch({ name });
    });
  const readyLine = await (machine === undefined ? launch({ name }) : launchMachine())
    .finally(() => clearInterval(poller));
  const { cluster, pid, folder: run, peers, page } = JSON.parse(readyLine) as
    & DetachedCluster
    & { readonly cluster?: string };
  if (cluster === undefined) {
    // The background process could not open its control socket. Unless `--name` was given, it keeps
    // running anyway. Stop it now, because without a socket no command could attach to it or stop
    // it later.
    stopProcess(pid);
    throw new ConsoleError("The cluster was stopped because it could not open its control socket", {
      hint: `See the reason in ${log}. To use another folder for the socket, set XDG_RUNTIME_DIR.`,
    });
  }
  return { name: cluster, pid, seed, folder: run, peers, log, page };
}

/** Asks the process `pid` to shut down. Does nothing if the process has already exited. */
function stopProcess(pid: number): void {
  try {
    process.kill(pid, "SIGTERM");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

/** Returns the error of a cluster that failed to start, taken from the last line of its log. */
async function readStartupError(log: string, exitCode: number | undefined): Promise<Error> {
  const last = (await readFile(log, "utf8")).trim().split("\n").at(-1) ?? "";
  try {
    const report: unknown = JSON.parse(last);
    const error = isRecord(report) ? report["error"] : undefined;
    if (isRecord(error) && typeof error["message"] === "string") {
      const [code, hint] = [error["code"], error["hint"]].map((value) =>
        typeof value === "string" ? value : undefined
      );
      const remote = new RemoteError({ code: 0, message: error["message"], data: { code, hint } });
      return Object.assign(remote, { problem: error["problem"] });
    }
  } catch {
    // The line is not a JSON error, so the generic error below quotes it.
  }
  return new ConsoleError(
    `The cluster exited with code ${exitCode ?? "unknown"} before its peers started: ${last}`,
    { hint: `See the full log in ${log}.` },
  );
}
