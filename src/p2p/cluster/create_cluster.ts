// `createCluster`, which loads the cluster only when it is called.

import type {
  Cluster,
  ClusterOptions,
  ClusterSettings,
  SimulatedCluster,
  SimulatedClusterOptions,
} from "./api.ts";

/**
 * Starts a cluster in deterministic simulation. Threads, network links and disks are simulated, and
 * time is virtual. The same seed always produces the same run. See docs/reference/simulation.md.
 *
 * @throws InvalidOptionError if an option is invalid.
 *
 * @example
 * ```ts
 * import { createCluster } from "troupe";
 * await using cluster = await createCluster({ runtime: "simulation", seed: 7, peers: 5 });
 * console.log((await cluster.tracker()).epoch); // 1
 * ```
 */
export function createCluster(options: SimulatedClusterOptions): Promise<SimulatedCluster>;
/** Starts a cluster on a runtime that is chosen at run time, such as in a test of both runtimes. */
export function createCluster(
  options: ClusterSettings & Pick<ClusterOptions, "files" | "policy" | "params"> & {
    readonly runtime: "threads" | "simulation";
  },
): Promise<Cluster>;
/**
 * Starts a cluster in this process: a registry, a supervision tree and one worker thread per peer.
 * Resolves when every peer is up. The tracker (leader) may be elected slightly later, so use
 * {@linkcode Cluster.tracker} to wait for it.
 *
 * Pass `runtime: "simulation"` to run the cluster in deterministic simulation instead. If startup
 * fails, nothing is left running.
 *
 * @throws InvalidOptionError if an option is invalid.
 * @throws StartFailedError if a peer or another part of the cluster fails to start.
 *
 * @example
 * ```ts
 * import { createCluster } from "troupe";
 * await using cluster = await createCluster({ peers: 5 });
 * const first = await cluster.tracker();
 * await cluster.crash("tracker");
 * const next = await cluster.tracker({ above: first.epoch });
 * console.log(`${first.tracker} of epoch ${first.epoch}, then ${next.tracker} of epoch ${next.epoch}`);
 * ```
 */
export function createCluster(options?: ClusterOptions): Promise<Cluster>;
export async function createCluster(
  options: ClusterOptions | SimulatedClusterOptions = {},
): Promise<Cluster> {
  // Imported lazily, because actor modules import this file too and their threads start no cluster.
  const { startCluster } = await import("./start_cluster.ts");
  return await startCluster(options, { isProgram: true });
}
