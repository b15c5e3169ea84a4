import type { ActorDefinition, Disk, NodeId, Protocol, SystemEvent } from "../actor/mod.ts";
import type { PeerFault } from "../peer/mod.ts";
import type { CommonRoom } from "../sharing/mod.ts";
import type { ActorSystem, DiskRule, LinkRule } from "../runtime/mod.ts";
import type { PeerFolders } from "./folders.ts";
import type { CrashKind } from "./api.ts";
import type { FaultVerb } from "./faults.ts";

/** How a cluster's system is started. */
export interface Opening {
  readonly root: ActorDefinition<void, Protocol>;
  readonly seed: string | number | undefined;
  readonly onEvent: (event: SystemEvent) => void;
}

/** A peer that is to be broken. */
export interface Victim {
  readonly id: string;
  readonly node: NodeId;
  /** Tells the peer itself to do it. */
  tell(how: PeerFault, flag?: SharedArrayBuffer): void;
}

/** Where a cluster is: what real and simulated ones do each their own way. */
export interface ClusterBackend {
  /** The folder of this run. */
  readonly root: string;
  /** The module or the definition that a peer's thread runs. */
  readonly peer: ActorDefinition<never, Protocol>;
  /** Whether shared folders are watched unless told otherwise. */
  readonly watches: boolean;
  /** Makes sure that nobody else uses the folder. */
  claim(): void;
  open(opening: Opening): Promise<ActorSystem>;
  /** Peers that clusters before had in the folder, and this one has not. */
  former(): readonly string[];
  paths(peer: string): PeerFolders;
  /** Makes a peer's folders where they are missing, and gives the disk that they are on. */
  furnish(peer: string): Disk;
  /** Where a peer that is furnished tells how much room its downloads need; undefined where each peer has a disk of its own. */
  room(peer: string): CommonRoom | undefined;
  /** Writes down an event that concerns `peer`. */
  log(peer: string, event: SystemEvent): void;
  /** The time of day, in milliseconds since 1970; undefined in a simulation. */
  wall(): number | undefined;
  /** Calls `fn` after `ms` milliseconds of the cluster's time. */
  after(ms: number, fn: () => void): Disposable;
  /** Calls `fn` at `time` milliseconds since the system was made, at once if that is over. */
  at(time: number, fn: () => void): Disposable;
  /** Somebody listens for the cluster's events, or nobody does any more. */
  heard(is: boolean): void;
  /** Somebody outside waits for `work`. */
  wait<T>(what: string, work: Promise<T>): Promise<T>;
  /** Breaks a peer. Gives how it is let go where it hangs. */
  strike(victim: Victim, how: CrashKind): (() => void) | undefined;
  /** Carries out faults. */
  readonly effects: FaultBackend;
  close(): void;
}

/** Carries faults out on one kind of backend. Peers are named by their ids. */
export interface FaultBackend {
  /** Why `verb` cannot be done here; undefined if it can. */
  refusal(verb: FaultVerb): string | undefined;
  /** How messages travel between two peers, one way, whether they are up or not. */
  link(from: string, to: string, rule: LinkRule): void;
  /** Sets the faults of a peer's disk, whether the peer is up or not. */
  disk(peer: string, rule: DiskRule): void;
  /** Stops a peer that is up, or lets it go on. `asleep`: its clock stands, too, where faults of clocks are not refused. */
  pause(peer: string, paused: boolean, asleep: boolean): void;
  /** Milliseconds of its thread's time that everything takes at a peer that is up. */
  slow(peer: string, ms: number): void;
  /** How the clock of a peer that is up goes, and by how many milliseconds its wall clock is ahead. */
  clock(peer: string, clock: { readonly rate: number; readonly skew: number }): void;
  /** The clock of a peer that is up jumps ahead. */
  jump(peer: string, ms: number): void;
  /** A peer has ended: what concerned only that life of it is forgotten. */
  gone(peer: string): void;
}
