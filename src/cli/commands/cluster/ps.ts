// `troupe ps`: lists the clusters and observed systems of this user on this machine.

import type { Command } from "commander";
import type { PeerView } from "../../../p2p/cluster/api.ts";
import { highestIn } from "../../../p2p/cluster/events/view.ts";
import { describeAccess } from "../../../actors/observer/describe.ts";
import type { ProgramInfo } from "../../../actors/observer/protocol.ts";
import { uriOf } from "../../../p2p/peer/args.ts";
import type { ClusterInfo } from "../../control/cli_cluster.ts";
import { controlFolder, socketPath } from "../../../actors/control/sockets.ts";
import type { UnresponsiveProcess } from "../../control/discovery.ts";
import { connectToProcesses, disconnect, formatHomeFolder } from "../../control/discovery.ts";
import { SUSPENDED_HINT } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import type { Io } from "../../io.ts";
import { formatDuration } from "../../../actors/util/units.ts";
import { jsonLine } from "../../text/json.ts";
import { formatTable } from "../../text/columns.ts";
import type { WatchFrame, WatchOption } from "../../terminal/watch.ts";
import { addWatchOption, watch } from "../../terminal/watch.ts";
import type { CliCommand, CommandContext } from "../command.ts";

export const ps: CliCommand = {
  examples: [
    ["troupe ps", "list the clusters, and the programs that have the observe option"],
    ["troupe ps --watch", "refresh the list when a cluster starts, stops or changes"],
    ["troupe ps --json", "print the list as JSON, including seeds and folders"],
  ],
  configure: (command: Command) => void addWatchOption(command),
  run: (options, context) => runPs(options, context),
};

function formatEmptyMessage({ silent }: ProcessList, { called }: Io): string {
  return silent.length === 0
    ? `No cluster is running. Start one with ${called} up --detach.`
    : `No cluster is available. ${SUSPENDED_HINT}`;
}

interface ProcessList {
  readonly infos: readonly ClusterInfo[];
  readonly programs: readonly ProgramInfo[];
  readonly silent: readonly UnresponsiveProcess[];
}

async function listProcesses(env: Io["env"]): Promise<ProcessList> {
  const { clusters, systems, silent } = await connectToProcesses(env);
  await disconnect([...clusters, ...systems]);
  const infos = clusters.map(({ info }) => info);
  return { infos, programs: systems.map(({ info }) => info), silent };
}

function formatJson({ infos, programs, silent }: ProcessList, env: Io["env"]): string {
  const now = Date.now();
  const socket = (name: string): string => socketPath(controlFolder(env), name);
  const clusters = infos.map((info) => ({
    ...summarizeCluster(info, now),
    socket: socket(info.name),
  }));
  const systems = programs.map(({ v: _v, kind: _kind, startedAt, ...info }) => (
    { ...info, upMs: now - startedAt, socket: socket(info.name) }
  ));
  return jsonLine({ clusters, ...systems.length > 0 && { systems }, silent });
}

async function runPs(options: WatchOption, context: CommandContext): Promise<number> {
  const { io, json, signal } = context;
  if (options.watch === true) {
    const seen = async (): Promise<WatchFrame> => {
      const now = await listProcesses(io.env);
      const text = json
        ? formatJson(now, io.env)
        : formatTables(now) || formatEmptyMessage(now, io);
      // Detect changes from the raw process list instead of `text`. The text includes the uptime,
      // so it differs on every refresh.
      return { text, changeKey: JSON.stringify(now) };
    };
    await watch({ ends: signal, render: seen }, context);
    return EXIT.ok;
  }
  const now = await listProcesses(io.env);
  if (json) io.stdout.write(formatJson(now, io.env));
  else {
    for (const { name, why } of now.silent) io.stderr.write(`${name} is unavailable: ${why}\n`);
    const tables = formatTables(now);
    if (tables === "") io.stderr.write(`${formatEmptyMessage(now, io)}\n`);
    else io.stdout.write(`${tables}\n`);
  }
  return EXIT.ok;
}

/** Returns an empty string if nothing is running. */
function formatTables({ infos, programs }: ProcessList): string {
  return [
    ...infos.length > 0 ? [formatClusterTable(infos)] : [],
    ...programs.length > 0 ? [formatProgramTable(programs)] : [],
  ].join("\n\n");
}

function formatProgramTable(programs: readonly ProgramInfo[]): string {
  const now = Date.now();
  return formatTable(
    ["program", "access", "up", "runtime", { title: "pid", align: "right" }, "folder"],
    programs.map((info) => [
      info.name,
      describeAccess(info, "faults"),
      formatDuration(now - info.startedAt),
      info.runtime,
      String(info.pid),
      formatHomeFolder(info),
    ]),
  );
}

function formatClusterTable(infos: readonly ClusterInfo[]): string {
  const now = Date.now();
  const right = "right" as const;
  return formatTable(
    ["cluster", "peers", "tracker", { title: "epoch", align: right }, "up", "runtime", {
      title: "pid",
      align: right,
    }],
    infos.map((info) => {
      const { tracker, epoch, up } = summarizePeers(info.peers);
      return [
        info.name,
        `${up}/${info.peers.length}`,
        tracker ?? "none",
        String(epoch),
        formatDuration(now - info.startedAt),
        info.runtime,
        String(info.pid),
      ];
    }),
  );
}

function summarizeCluster(info: ClusterInfo, now: number): object {
  const { name, pid, runtime, version, seed, folder, startedAt, peers } = info;
  const { tracker, epoch, up } = summarizePeers(peers);
  const address = tracker === undefined ? {} : { trackerUri: uriOf(tracker) };
  const state = { tracker, ...address, epoch, up, upMs: now - startedAt };
  return { name, pid, runtime, version, seed, folder, ...state, peers };
}

/** Returns the current tracker, the highest epoch, and the number of running peers. */
function summarizePeers(
  peers: readonly PeerView[],
): { readonly tracker: string | undefined; readonly epoch: number; readonly up: number } {
  const tracker = highestIn("tracker", peers);
  const epoch = Math.max(0, ...peers.map((peer) => peer.epoch));
  return { tracker: tracker?.id, epoch, up: peers.filter(({ up }) => up).length };
}
