// The server side of a cluster's control socket.

import process from "node:process";
import type { Cluster } from "../../p2p/cluster/api.ts";
import type { ClusterPlan } from "../../lab/scenario/mod.ts";
import type { FaultCommands } from "../faults/fault_commands.ts";
import { LocalFaultCommands } from "../faults/fault_commands.ts";
import { UsageError } from "../errors.ts";
import { VERSION } from "../../actors/util/version.ts";
import type { Connection, RpcService } from "../../actors/control/connection.ts";
import { EventFeed } from "../../actors/control/event_wire.ts";
import { listen } from "../../actors/control/listen.ts";
import { dispatchRequest, type DispatchTargets, type SocketMembers } from "./methods.ts";
import {
  controlFolder,
  ensurePrivateFolder,
  findFreeName,
  generateClusterName,
  probeSocket,
  socketPath,
} from "../../actors/control/sockets.ts";
import { socketNames } from "./discovery.ts";
import type { ClusterInfo } from "./cli_cluster.ts";
import { Subscriptions } from "../../actors/control/subscriptions.ts";

interface ControlOptions {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The cluster name. Default: a name derived from the cluster's seed. */
  readonly name: string | undefined;
  readonly runtime: string;
  readonly cluster: Cluster;
  /** The settings with which the cluster was created. */
  readonly plan?: ClusterPlan;
  /** The working directory in which the cluster was started. */
  readonly startedIn?: string;
  /** The start of the cluster's clock, in milliseconds since the Unix epoch. */
  readonly startedAt: number;
  /** A feed with the cluster's earlier events. The socket adds all later events. */
  readonly feed?: EventFeed;
  /** Called when a client requests a shutdown. */
  down(): void;
}

export interface ClusterControl extends AsyncDisposable {
  readonly name: string;
  readonly path: string;
  /** The fault injector that the local console shares with the clients of the socket. */
  readonly faultCommands: FaultCommands;
}

/**
 * Checks that `name` is available for a new cluster.
 *
 * @throws UsageError if the name is invalid, its socket path is too long, or a running cluster uses
 * it
 */
export async function checkClusterName(env: ControlOptions["env"], name: string): Promise<void> {
  const path = socketPath(controlFolder(env), name);
  if (await probeSocket(path) !== "alive") return;
  throw new UsageError(`A cluster named ${name} is already running`, {
    hint: `Choose another --name, or stop that cluster with troupe down ${name}.`,
  });
}

/** Through this socket, the current user's other processes inspect and control a cluster. */
export async function openControl(options: ControlOptions): Promise<ClusterControl> {
  const { env, runtime, cluster, startedIn, startedAt, feed = new EventFeed() } = options;
  const folder = controlFolder(env);
  ensurePrivateFolder(folder);
  const name = options.name ??
    findFreeName(generateClusterName(cluster.seed), new Set(socketNames(env)));
  const listening = cluster.on("*", (event) => feed.add(event));
  const info = (): ClusterInfo => ({
    v: 1,
    name,
    pid: process.pid,
    runtime,
    version: VERSION,
    seed: cluster.seed,
    folder: cluster.folder,
    startedIn,
    startedAt,
    now: cluster.time.now(),
    peers: cluster.view(),
    plan: options.plan,
    folders: Object.fromEntries(cluster.peers.map((id) => [id, cluster.folders(id)])),
  });
  const faultCommands = new LocalFaultCommands(cluster, options.plan);
  try {
    const host = { cluster, faultCommands, feed, info, down: options.down };
    const server = await listen(socketPath(folder, name), (client) => createService(host, client));
    return {
      name,
      path: server.path,
      faultCommands,
      async [Symbol.asyncDispose]() {
        listening[Symbol.dispose]();
        await server[Symbol.asyncDispose]();
      },
    };
  } catch (error) {
    listening[Symbol.dispose]();
    throw error;
  }
}

/** The state that all connections to one cluster share. */
interface ServerState extends Omit<DispatchTargets, "socket"> {
  readonly feed: EventFeed;
  info(): ClusterInfo;
  /** Called when a client requests a shutdown. */
  down(): void;
}

function createService(host: ServerState, connection: Connection): RpcService {
  const subscriptions = new Subscriptions(host.feed, connection);
  const socket: SocketMembers = {
    hello: () => host.info(),
    // Include the current state of the peers, which the client then updates from later events.
    subscribe: (options) => ({ ...subscriptions.subscribe(options), view: host.cluster.view() }),
    unsubscribe: (subscription) => subscriptions.unsubscribe(subscription),
    down: () => host.down(),
  };
  const served = { socket, cluster: host.cluster, faultCommands: host.faultCommands };
  return { serve: (name, params, call) => dispatchRequest(name, served, params, call) };
}
