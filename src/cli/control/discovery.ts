// Finds the clusters and observed systems on this machine, and connects to the selected one.

import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { errorText, NoClusterError, UsageError } from "../errors.ts";
import { nearest, printable } from "../../actors/util/text.ts";
import { shakeHands } from "./handshake.ts";
import { controlFolder, isStaleSocketError, socketPath } from "../../actors/control/sockets.ts";
import { RemoteCluster } from "./remote_cluster.ts";
import { isProgramInfo, RemoteSystem } from "./remote_system.ts";
import { codeOf } from "../../actors/util/is_error.ts";

type Env = Readonly<Record<string, string | undefined>>;

/** Returns the sorted names of all control sockets, including stale sockets of exited processes. */
export function socketNames(env: Env): string[] {
  try {
    return readdirSync(controlFolder(env))
      .filter((file) => file.endsWith(".sock"))
      .map((file) => file.slice(0, -".sock".length))
      .sort();
  } catch (error) {
    if (codeOf(error) === "ENOENT") return [];
    throw error;
  }
}

/** A process whose socket exists but did not respond correctly, with the error message. */
export interface UnresponsiveProcess {
  readonly name: string;
  readonly why: string;
}

/** A process that listens at a control socket. */
export type RemoteProcess = RemoteCluster | RemoteSystem;

/** Open connections to the processes of this user. */
interface Connections {
  readonly clusters: readonly RemoteCluster[];
  readonly systems: readonly RemoteSystem[];
  readonly silent: readonly UnresponsiveProcess[];
}

/** Returns a client for the cluster or actor system that answers at `path`. */
async function connectAt(path: string, timeoutMs?: number): Promise<RemoteProcess> {
  const handshake = await shakeHands(path, timeoutMs);
  return isProgramInfo(handshake.info)
    ? new RemoteSystem(handshake.info, handshake)
    : await RemoteCluster.from(handshake);
}

export async function disconnect(processes: readonly RemoteProcess[]): Promise<void> {
  await Promise.all(processes.map((remote) => remote[Symbol.asyncDispose]()));
}

/** Like {@linkcode connectToProcesses}, but for clusters only. */
export async function connectToClusters(
  env: Env,
  timeoutMs?: number,
): Promise<Omit<Connections, "systems">> {
  const { systems, ...others } = await connectToProcesses(env, timeoutMs);
  await disconnect(systems);
  return others;
}

/**
 * Connects to every cluster and observed system of this user that responds within `timeoutMs`.
 * Removes the sockets of killed processes.
 */
export async function connectToProcesses(env: Env, timeoutMs?: number): Promise<Connections> {
  const silent: UnresponsiveProcess[] = [];
  const found = await Promise.all(
    socketNames(env).map(async (name) => {
      const path = join(controlFolder(env), `${name}.sock`);
      try {
        return await connectAt(path, timeoutMs);
      } catch (error) {
        if (isStaleSocketError(error)) rmSync(path, { force: true });
        else silent.push({ name, why: errorText(error) });
        return undefined;
      }
    }),
  );
  return {
    clusters: found.filter((remote) => remote instanceof RemoteCluster),
    systems: found.filter((remote) => remote instanceof RemoteSystem),
    silent,
  };
}

/** Accepts `brisk-otter/peer-3`, `peer-3`, `3`, `tracker` and `brisk-otter/`. */
export function parseClusterTarget(
  word: string | undefined,
): { readonly cluster: string | undefined; readonly peer: string | undefined } {
  const [, cluster, peer = ""] = /^(?:([^/]*)\/)?([^/]*)$/.exec(word ?? "") ?? [];
  return { cluster: cluster || undefined, peer: peer || undefined };
}

/** Returns the default cluster name from `TROUPE_CLUSTER`, if that variable is set. */
export function getDefaultClusterName(env: Env): string | undefined {
  return env["TROUPE_CLUSTER"] || undefined;
}

/** Returns the printable path of the folder that contains a cluster's `.troupe` folder. */
export function formatHomeFolder({ folder }: { readonly folder: string }): string {
  return printable(folder.replace(/[\\/]\.troupe[\\/].*$/s, ""));
}

/**
 * Formats a cluster name for a suggested command line. Some commands take the name as an operand
 * (`brisk-otter`), and others as an option (`--cluster brisk-otter`).
 */
export type ClusterNameFormatter = (cluster: string) => string;

export const formatClusterOption: ClusterNameFormatter = (cluster) => `--cluster ${cluster}`;

/** Returns a hint if one of `words` is the name of a running cluster. */
export function suggestClusterOption(env: Env, words: readonly string[]): string | undefined {
  const known = socketNames(env);
  const name = words.map((word) => parseClusterTarget(word).cluster ?? word).find((word) =>
    known.includes(word)
  );
  return name && `${name} is a cluster or program. Select it with ${formatClusterOption(name)}`;
}

/**
 * Connects to the cluster whose name the user typed. Without a name, uses the `TROUPE_CLUSTER`
 * environment variable, or else the only running cluster.
 *
 * @throws NoClusterError if no cluster matches, or UsageError if the choice is ambiguous
 */
export async function connectToCluster(
  env: Env,
  typedName: string | undefined,
  naming: ClusterNameFormatter = (cluster) => cluster,
): Promise<RemoteCluster> {
  const remote = await select(env, typedName, naming, "clusters");
  if (remote instanceof RemoteCluster) return remote;
  await disconnect([remote]);
  throw new UsageError(`${remote.info.name} is an actor system, and this command needs a cluster`, {
    hint: SYSTEM_COMMANDS,
  });
}

const SYSTEM_COMMANDS = "The commands for an actor system are tree, events, watch and crash.";

/** Like {@linkcode connectToCluster}, but also considers observed systems. */
export function connectToProcess(
  env: Env,
  typed: string | undefined,
  naming: ClusterNameFormatter = (name) => name,
): Promise<RemoteProcess> {
  return select(env, typed, naming, "all");
}

/**
 * Connects to the process whose name the user typed. Without a name, uses the `TROUPE_CLUSTER`
 * environment variable, or else the only running process.
 *
 * @param kinds the kinds of process to consider if no name is given
 */
async function select(
  env: Env,
  typedName: string | undefined,
  naming: ClusterNameFormatter,
  kinds: "clusters" | "all",
): Promise<RemoteProcess> {
  if (typedName !== undefined) return await connectByName(env, typedName);
  const name = getDefaultClusterName(env);
  if (name === undefined) return await connectToOnly(env, naming, kinds);
  return await connectByName(env, name, " (the name comes from TROUPE_CLUSTER)");
}

/**
 * Connects to the control socket of the process `name`. Deletes the socket file if that process has
 * exited.
 *
 * @param errorSuffix text to append to the "not running" error, such as a note that the name came from
 * `TROUPE_CLUSTER`
 */
async function connectByName(env: Env, name: string, errorSuffix = ""): Promise<RemoteProcess> {
  const path = socketPath(controlFolder(env), name);
  try {
    return await connectAt(path);
  } catch (error) {
    if (!isStaleSocketError(error)) throw error;
    if (codeOf(error) !== "ENOENT") rmSync(path, { force: true });
    const suggestion = nearest(name, socketNames(env));
    throw new NoClusterError(
      `No cluster named "${printable(name)}" is running${errorSuffix}` +
        (suggestion ? `; did you mean "${suggestion}"?` : ""),
      { cause: error },
    );
  }
}

/** Throws unless exactly one process of the kinds in `among` is running. */
async function connectToOnly(
  env: Env,
  naming: ClusterNameFormatter,
  among: "clusters" | "all",
): Promise<RemoteProcess> {
  const { clusters, systems, silent } = await connectToProcesses(env);
  const candidates = among === "all" ? [...clusters, ...systems] : clusters;
  const only = candidates.length === 1 ? candidates[0] : undefined;
  await disconnect([...clusters, ...systems].filter((remote) => remote !== only));
  if (only !== undefined) return only;
  if (candidates.length > 0) {
    const names = candidates.map(({ info }) =>
      `${naming(info.name)} (in ${formatHomeFolder(info)})`
    );
    const noun = candidates.length === clusters.length ? "clusters" : "programs";
    throw new UsageError(
      `${candidates.length} ${noun} are running. Specify one of them: ${names.join(", ")}`,
    );
  }
  const [mute] = silent;
  throw new NoClusterError(
    mute === undefined
      ? "No cluster is running"
      : `Cluster ${mute.name} is unavailable: ${mute.why}`,
  );
}
