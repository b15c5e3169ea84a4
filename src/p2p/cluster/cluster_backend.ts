// The interface between a cluster and its runtime, which is either worker threads or the
// simulation.

import type { ActorDefinition, Disk, NodeId, Protocol, SystemEvent } from "../../actors/mod.ts";
import type { PeerFault } from "../peer/mod.ts";
import type { Carry } from "../peer/wire.ts";
import type { SharedReservations } from "../sharing/mod.ts";
import type { FaultEffects } from "../../actors/runtime/core/faults/effects.ts";
import type { ActorSystem } from "../../actors/runtime/mod.ts";
import type { CrashKind } from "./api.ts";

export interface SystemOpenOptions {
  readonly root: ActorDefinition<void, Protocol>;
  readonly seed: string | number | undefined;
  readonly onEvent: (event: SystemEvent) => void;
}

/** The absolute paths of one peer's folders and log file. */
export interface PeerFolders {
  readonly shared: string;
  /** Whether `shared` was a file when the cluster started. */
  readonly isSingleFile?: boolean;
  /** The parent of `shared`, if each peer shares one of its subfolders. */
  readonly divided?: string;
  /** The folder that contains the logs, votes and keys. */
  readonly runFolder?: string;
  readonly downloads: string;
  /** Whether later runs of the cluster use the same `downloads` folder as this run. */
  readonly sameDownloads?: boolean;
  /** The download folder of the previous network, if the machine has switched networks. */
  readonly formerDownloads?: string;
  readonly state: string;
  /** Caches the manifests (content hashes) of the shared files. Default: `state`. */
  readonly manifests?: string;
  /** Whether the cluster is new, and has neither a network nor earlier downloads. */
  readonly startsWithoutCopies?: boolean;
  readonly log: string;
}

/** Where a machine keeps the votes and downloads of one network. */
export interface NetworkFolders {
  /** The network's folder, relative to the cluster's folder. */
  readonly folder: string;
  /** The absolute path of the download folder. Default: `downloads` in the network's folder. */
  readonly downloads?: string | undefined;
  /** Another network's download folder, if the user chose it or the previous run used it. */
  readonly taken?: string;
  /** The download folder of the previous network, if the machine has switched networks. */
  readonly former?: string;
}

export interface CrashTarget {
  readonly id: string;
  readonly node: NodeId;
  /**
   * Sends the peer a message that makes it crash itself. `how` selects the kind of crash, such as
   * throwing an error. For a hang on a real thread, `flag` is the shared memory on which
   * the peer blocks until it is released.
   */
  tell(how: PeerFault, flag?: SharedArrayBuffer): void;
}

/** The operations that differ between a cluster on threads and a simulated cluster. */
export interface ClusterBackend {
  /** The folder that holds the files of this run of the cluster, such as peer state. */
  readonly root: string;
  /** May refer to a module that the peer's thread loads. */
  readonly peer: ActorDefinition<never, Protocol>;
  /** Whether shared folders are watched by default. */
  readonly watches: boolean;
  /**
   * Whether `peer.held` and `peer.campaign` are emitted. In a simulation, they would change the
   * traces of saved seeds.
   */
  readonly reportsRequests: boolean;
  /** Locks the cluster's folders against other clusters. */
  lockFolders(): void;
  open(opening: SystemOpenOptions): Promise<ActorSystem>;
  /** Selects the folders for the peers' votes and downloads, before any peer starts. */
  useNetworkFolders(folders: NetworkFolders): void;
  /** Returns the peers that have state from an earlier run, but are not part of this run. */
  formerPeers(): readonly string[];
  paths(peer: string): PeerFolders;
  /** Creates any missing folders of a peer, and returns the disk that holds them. */
  preparePeerFolders(peer: string): Disk;
  /**
   * Returns the shared memory in which a peer reserves disk space for downloads, or undefined if
   * each peer has its own disk. The peer's folders must exist.
   */
  sharedReservations(peer: string): SharedReservations | undefined;
  /** Returns the folder for notes about a peer's download disk, unless no later run would read it. */
  diskNotesFolder(peer: string): string | undefined;
  /** Returns whether a file exists on the peer's disk. Takes no virtual time. */
  hasFile(peer: string, path: string): boolean;
  log(peer: string, event: SystemEvent): void;
  /** Returns the wall-clock time in milliseconds since 1970, or undefined in simulation. */
  wallTime(): number | undefined;
  /** Calls `fn` after `ms` milliseconds of the cluster's time. */
  after(ms: number, fn: () => void): Disposable;
  /**
   * Calls `fn` at `time` milliseconds after the system was created, or at once if that time has
   * passed.
   */
  at(time: number, fn: () => void): Disposable;
  /** The simulation keeps virtual time running while the cluster has event listeners. */
  setHasListeners(is: boolean): void;
  /** In simulation, virtual time advances meanwhile. `what` describes the work in errors. */
  wait<T>(what: string, work: Promise<T>): Promise<T>;
  /** If `how` is `"hang"`, the peer blocks instead, and the returned function unblocks it. */
  crashPeer(victim: CrashTarget, how: CrashKind): (() => void) | undefined;
  /** Its methods identify a thread by the ID of the peer that runs on it. */
  readonly effects: FaultEffects;
  /** Lets all peers call `carry` directly, if they run on this thread. Returns whether they can. */
  connectLines?(carry: Carry): boolean;
  close(): void;
}
