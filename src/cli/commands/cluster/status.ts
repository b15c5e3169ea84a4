// `troupe status`: shows the peers, active faults and warnings of a cluster.

import type { Command } from "commander";
import type { ActiveFault, PeerStatus, PeerView } from "../../../p2p/cluster/api.ts";
import { adviseOnOverload } from "../../../p2p/cluster/capacity.ts";
import type { VoterOutlook } from "../../../p2p/cluster/voters/voter_outlook.ts";
import { formatActiveFault } from "../../faults/actions.ts";
import { assessVoters, formatVoterWarnings, queryPeerStatuses } from "../../faults/voters.ts";
import {
  formatOverloadWarning,
  OVERLOAD_EVENT_KINDS,
  OverloadDetector,
} from "../../../p2p/cluster/events/overload.ts";
import { applyInvocationToText } from "../../invocation.ts";
import { fromWire } from "../../../actors/control/event_wire.ts";
import { printable } from "../../../actors/util/text.ts";
import { formatBytes } from "../../../actors/util/units.ts";
import type { RemoteCluster } from "../../control/remote_cluster.ts";
import { timerSettingsOf } from "../../control/cli_cluster.ts";
import { EXIT } from "../../exit_codes.ts";
import { jsonLine } from "../../text/json.ts";
import { formatRefused, progressLine } from "../../text/files.ts";
import { formatStarts } from "../../text/starts.ts";
import { formatTable } from "../../text/columns.ts";
import type { WatchOption } from "../../terminal/watch.ts";
import { addWatchOption, watch } from "../../terminal/watch.ts";
import type { CliCommand, CommandContext } from "../command.ts";
import type { ClusterOption } from "./with_cluster.ts";
import { addClusterOption, getRequestedCluster, withCluster } from "./with_cluster.ts";

export const status: CliCommand = {
  examples: [
    ["troupe status", "show the status of the only running cluster"],
    ["troupe status brisk-otter --watch", "keep the status of the cluster brisk-otter up to date"],
  ],
  completes: ["cluster"],
  configure(command: Command): void {
    addWatchOption(
      addClusterOption(
        command.argument("[cluster]", "cluster name (default: the only running cluster)"),
      ),
    );
  },
  async run(options, context) {
    const { watch: again = false } = options as WatchOption;
    const typed = getRequestedCluster(context.args[0], options as ClusterOption, context);
    return await withCluster(context, typed, async (cluster) => {
      const machine = await startOverloadDetector(cluster);
      if (again) await watchStatus(cluster, machine, context);
      else {
        const text = formatStatus(cluster, await readClusterState(cluster, machine), context);
        context.io.stdout.write(context.json ? text : `${text}\n`);
      }
      return EXIT.ok;
    });
  },
};

interface ClusterState {
  readonly peers: readonly (PeerView & { readonly status: PeerStatus | undefined })[];
  readonly faults: readonly ActiveFault[];
  readonly electorate: VoterOutlook | undefined;
  /**
   * The event loop lag in milliseconds. It is set only if the machine was recently so overloaded
   * that a tracker (leader) lost its lease.
   */
  readonly lateMs: number | undefined;
}

/** How long the overload warning is shown after a tracker lost its lease. */
const OVERLOAD_WARNING_MS = 60_000;

async function readClusterState(
  cluster: RemoteCluster,
  machine: OverloadDetector,
): Promise<ClusterState> {
  const [faults, peers] = await Promise.all([
    cluster.faultCommands.active(),
    queryPeerStatuses(cluster),
  ]);
  const { overload } = machine;
  const now = cluster.now();
  const lateMs = overload !== undefined && now - overload.at < OVERLOAD_WARNING_MS
    ? overload.lateMs
    : undefined;
  return { peers, faults, electorate: await assessVoters(cluster, peers), lateMs };
}

/** Returns an overload detector that is fed with the cluster's past and future events. */
async function startOverloadDetector(cluster: RemoteCluster): Promise<OverloadDetector> {
  const machine = new OverloadDetector();
  await cluster.read(
    { last: 5_000, kinds: OVERLOAD_EVENT_KINDS },
    (event) => machine.add(fromWire(event)),
  );
  return machine;
}

/** Keeps the displayed status up to date until the user interrupts or the cluster stops. */
async function watchStatus(
  cluster: RemoteCluster,
  machine: OverloadDetector,
  context: CommandContext,
): Promise<void> {
  await cluster.follow();
  await watch({
    ends: AbortSignal.any([context.signal, cluster.gone]),
    render: async () => ({
      text: formatStatus(cluster, await readClusterState(cluster, machine), context),
    }),
    changed: () => waitForNextEvent(cluster),
  }, context);
}

function waitForNextEvent(cluster: RemoteCluster): Promise<void> {
  return new Promise((resolve) => {
    const events = cluster.on("*", () => {
      events[Symbol.dispose]();
      resolve();
    });
  });
}

function formatStatus(
  cluster: RemoteCluster,
  now: ClusterState,
  { io, json }: CommandContext,
): string {
  return json
    ? jsonLine({ cluster: cluster.info.name, ...now })
    : formatStatusTable(cluster, now, io);
}

function formatStatusTable(
  { info }: RemoteCluster,
  { peers, faults, electorate, lateMs }: ClusterState,
  { called }: CommandContext["io"],
): string {
  const right = "right" as const;
  const showsSent = peers.some(({ status }) => (status?.bytesSent ?? 0) > 0);
  const formatSent = (bytes?: number): string => bytes === undefined ? "?" : formatBytes(bytes);
  const table = formatTable(
    [
      "peer",
      "role",
      { title: "epoch", align: right },
      "tracker",
      { title: "files", align: right },
      {
        title: "transfers",
        align: right,
      },
      { title: "starts", align: right },
      ...showsSent ? [{ title: "sent", align: right }] : [],
    ],
    peers.map(({ id, up, role, epoch, tracker, status }) => [
      id,
      !up ? "DOWN" : role === "tracker" ? "TRACKER" : role,
      String(epoch),
      (up ? tracker : undefined) ?? "-",
      up ? String(status?.files ?? "?") : "-",
      up ? String(status?.transfers.length ?? "?") : "-",
      up ? (status === undefined ? "?" : formatStarts(status)) : "-",
      ...showsSent ? [up ? formatSent(status?.bytesSent) : "-"] : [],
    ]),
  );
  const transfers = peers.flatMap(({ id, status }) =>
    (status?.transfers ?? []).map((transfer) =>
      `  ${id}  ${progressLine(transfer)}  ${printable(transfer.note ?? "")}`.trimEnd()
    )
  );
  const warnings = peers.flatMap(({ id, status }) =>
    [...status?.warnings ?? [], ...formatRefused(status ?? {})].map((warning) =>
      `WARNING  ${id}: ${printable(warning)}`
    )
  );
  const advice = adviseOnOverload(timerSettingsOf(info), "command");
  const broken = faults.map((fault) => `  fault  ${formatActiveFault(fault)}`);
  return [
    `${info.name}   seed ${info.seed}   ${info.runtime}`,
    table,
    ...transfers,
    ...broken,
    ...warnings,
    ...(lateMs === undefined ? [] : [`WARNING  ${formatOverloadWarning(lateMs, advice)}`]),
    ...formatVoterWarnings(electorate).map((line) => applyInvocationToText(line, called)),
  ].join("\n");
}
