// Defines `Stage`, the common interface of live and simulated clusters in a run, and generates a
// run's initial files.

import { type ActorDefinition, keyedRandom, type SystemEvent } from "../../actors/mod.ts";
import type { LoadTable } from "../../actors/runtime/core/thread_load.ts";
import type { Latency } from "../../simulation/network/latency.ts";
import type { Cluster, ClusterSettings } from "../../p2p/cluster/mod.ts";
import { peerIds } from "../../p2p/cluster/targets.ts";
import type { PeerArgs, PeerProtocol } from "../../p2p/peer/mod.ts";
import type { Mode } from "../core/results/run_result.ts";
import type { ClusterPlan, Span } from "../core/schedule/schedule.ts";
import { sampleSpan } from "../core/randomness.ts";
import { GeneratedFile } from "./generated_file.ts";
import { requireMode } from "../core/run_options.ts";

export interface StageOptions {
  readonly plan: ClusterPlan;
  readonly seed: string;
  readonly files: ReadonlyMap<string, KnownFile>;
  readonly onEvent: (event: SystemEvent) => void;
  /** The table in which the peers record their load. */
  readonly load?: LoadTable | undefined;
  /** A replacement for the peer actor, such as a version with a deliberate bug. Simulation only. */
  readonly mutant?: ActorDefinition<PeerArgs, PeerProtocol> | undefined;
  /** Folder in which a live cluster stores its logs and files. Default: a temporary folder. */
  readonly folder?: string | undefined;
  /**
   * Whether a simulation ends without stopping its peers, which is faster. Set it only if no user code
   * can wait for the cluster, or runs in its peers.
   */
  readonly skipsShutdown: boolean;
}

/** Returns whether a downloaded file is intact. Never rejects. */
export type FileCheck = () => boolean | Promise<boolean>;

/** A cluster together with access to its peers' files. */
export interface Stage extends AsyncDisposable {
  /** The running cluster. */
  readonly cluster: Cluster;
  /** Whether the runtime records the busy time of the peers. */
  readonly measuresBusyTime: boolean;
  /**
   * Writes a file, such as `music/a.txt`, to a peer's shared folder. The caller must validate
   * `name`, because this method does not.
   */
  put(peer: string, name: string, content: GeneratedFile): Promise<void>;
  /** Deletes a file from a peer's shared folder. */
  remove(peer: string, name: string): Promise<void>;
  /** Returns a promise for the end of every running `put()` of the file `name`, if there is any. */
  findWrites(name: string): Promise<unknown> | undefined;
  /**
   * Prepares the check that the file at a path that the peer reported exists and equals `content`.
   * Run the check after the last measurement, because it can take real time.
   */
  prepareCheck(peer: string, path: string, content: GeneratedFile): Promise<FileCheck>;
}

export function planPeerIds({ peers }: ClusterPlan): string[] {
  return peerIds(peers === undefined ? {} : { peers });
}

/** Returns the settings that live and simulated clusters have in common. */
export function toClusterSettings(
  { plan, seed, onEvent }: StageOptions,
): ClusterSettings & { readonly seed: string } {
  // Leave out the keys that the cluster itself does not accept. One of them is `restart`: if it is
  // false, each crash fault keeps its peer down until the fault is undone, so the cluster needs no
  // such setting.
  const {
    files: _files,
    latency: _latency,
    mutant: _mutant,
    restart: _restart,
    tracker: _tracker,
    ...settings
  } = plan;
  return { ...settings, seed, onEvent, traceMessages: true };
}

/** Returns the plan's latency as a uniform distribution, or `undefined` if it has none. */
export function latencyOf({ latency }: ClusterPlan): Latency | undefined {
  if (latency === undefined) return undefined;
  const { min, max } = spanBounds(latency);
  return (u) => min + u * (max - min);
}

/** Returns the minimum and maximum of `span`, which are equal for a single number. */
export function spanBounds(span: Span): { readonly min: number; readonly max: number } {
  return typeof span === "number" ? { min: span, max: span } : span;
}

/** Starts the cluster for a run. Imports only the implementation that `mode` needs. */
export async function openStage(mode: Mode, options: StageOptions): Promise<Stage> {
  if (mode !== undefined) requireMode(mode);
  if (mode === "sim") {
    return await (await import("./simulated_stage.ts")).openSimulatedStage(options);
  }
  return await (await import("./live_stage.ts")).openLiveStage(options);
}

/** A file that a run generated. The file's name, its size and the seed determine its content. */
export interface KnownFile {
  /** Name of the file. */
  readonly name: string;
  /** Content of the file. */
  readonly content: GeneratedFile;
  /** IDs of the peers that share the file. Empty after the last holder removes the file. */
  readonly holders: readonly string[];
}

/** Generates the files that the peers of `plan` share at the start of a run, by file name. */
export function initialFiles(
  plan: ClusterPlan,
  peers: readonly string[],
  seed: string,
): ReadonlyMap<string, KnownFile> {
  const files = new Map<string, KnownFile>();
  if (plan.files === undefined) return files;
  const { perPeer, size, holders = 1 } = plan.files;
  for (const [i, peer] of peers.entries()) {
    for (let k = 1; k <= perPeer; k++) {
      const name = `${peer}-${k}.bin`;
      const length = Math.round(sampleSpan(size, keyedRandom(seed).stream(`size of ${name}`)));
      files.set(name, {
        name,
        content: new GeneratedFile(seed, name, length),
        holders: Array.from({ length: holders }, (_, h) => peers[(i + h) % peers.length]!),
      });
    }
  }
  return files;
}
