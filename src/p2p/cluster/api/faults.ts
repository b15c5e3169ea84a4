// The public types for injecting faults into a cluster.

import type {
  ClockFault,
  DiskFault,
  LinkFault,
  Undo,
} from "../../../actors/runtime/core/faults/api.ts";
import type { CRASH_KINDS, DetailsOf, FaultVerb, PeerVerb } from "../faults/fault_table.ts";
import type { Target } from "./peers.ts";

/**
 * How to crash a peer:
 *
 * - `terminate`: terminates its thread from outside.
 * - `throw`: makes it throw an error.
 * - `hang`: blocks its event loop until it is killed.
 * - `exit`: makes it exit its own thread. The exit is graceful, so a tracker resigns first, and the
 *   failover does not wait for a timeout.
 * - `memory`: makes it run out of heap memory.
 */
export type CrashKind = typeof CRASH_KINDS[number];

/** Options of `Cluster.crash`. */
export interface PeerCrashOptions {
  /** How to crash the peer. Default: `"terminate"`. */
  readonly how?: CrashKind;
  /**
   * Milliseconds for which the peer stays down before it is restarted. Default: the supervisor
   * decides.
   */
  readonly for?: number;
  /** Whether the peer stays down until you call `Cluster.restart`. Default: `false`. */
  readonly hold?: boolean;
}

/** A fault that is currently in effect. */
export interface ActiveFault {
  /** The fault's ID, which also appears in its `fault.*` events. */
  readonly id: number;
  /** The kind of fault, such as `"partition"` or `"pause"`. */
  readonly verb: FaultVerb;
  /** The IDs of the affected peers. */
  readonly peers: readonly string[];
  /** When the fault began, in milliseconds since the cluster was created. */
  readonly since: number;
  /** The name of the machine that injected the fault. Absent if this machine injected it. */
  readonly by?: string;
  /** The parameters from the fault's event, such as a partition's `groups`. Absent if it has none. */
  readonly details?: Readonly<Record<string, unknown>>;
}

/**
 * Injects faults into a cluster, on threads or in simulation.
 *
 * Ongoing faults return an {@linkcode Undo} handle. Several faults on one link combine, and each
 * can be undone separately. Link faults can include peers on other machines that set `allowFaults`.
 *
 * Each fault emits a `fault.<verb>` event when it begins. An ongoing fault emits `fault.undone`
 * when it ends.
 */
export interface Faults {
  /**
   * Returns the reason why this runtime does not support the fault `verb`, or `undefined` if it is
   * supported.
   */
  refusal(verb: FaultVerb): string | undefined;
  /**
   * Starts a fault on a peer's thread, disk or line, selected by `verb`. {@linkcode pause},
   * {@linkcode slow}, {@linkcode disk} and {@linkcode clock} are shorthands for this method. Times
   * in `details` are in milliseconds, and rates are in bytes per second.
   *
   * @throws InvalidOptionError if the verb, the peer or a detail is invalid, or if this runtime
   * does not support the fault.
   *
   * @example
   * ```ts
   * cluster.faults.begin("slow", "tracker", { ms: 20 }).after(2_000);
   * cluster.faults.begin("bandwidth", "peer-1", { up: 2 ** 20, down: 2 ** 23 });
   * ```
   */
  begin<V extends PeerVerb>(verb: V, peer: Target, details: DetailsOf<V>): Undo;
  /**
   * Applies `fault` to messages sent from any peer in `from` to any peer in `to`. The opposite
   * direction is not affected.
   */
  link(from: readonly Target[], to: readonly Target[], fault: LinkFault): Undo;
  /**
   * Partitions the network so that only peers in the same group can exchange messages. A peer in no
   * group is isolated. A peer in several groups can reach all of them. With `oneWay`, a group can
   * still send messages to the groups that are listed after it.
   */
  partition(groups: readonly (readonly Target[])[], options?: { readonly oneWay?: boolean }): Undo;
  /**
   * Suspends a peer until the fault is undone. The peer handles no messages or timers, and is not
   * killed for being unresponsive. Crashing or restarting the peer ends the pause.
   *
   * With `asleep`, the peer's monotonic clock also stops while its wall clock keeps running, as on
   * a suspended laptop. `asleep` works only in simulation.
   */
  pause(peer: Target, options?: { readonly asleep?: boolean }): Undo;
  /**
   * Slows down a peer by blocking its thread for `ms` milliseconds each time the peer handles
   * something, such as a message.
   */
  slow(peer: Target, ms: number): Undo;
  /** Makes a peer's disk slow, failing, full or stalled until the fault is undone. */
  disk(peer: Target, fault: DiskFault): Undo;
  /**
   * Crashes a peer and leaves its vote record half written (a torn write). The peer restarts as a
   * learner, because its last vote is unknown. A peer that is already down stays down.
   */
  tear(peer: Target): Promise<void>;
  /**
   * Crashes a peer and erases its state, but not its shared folder. The peer restarts as a learner.
   * A peer that is already down stays down.
   */
  wipe(peer: Target): Promise<void>;
  /**
   * Changes the speed or offset of a peer's clock until the fault is undone. Works only in
   * simulation.
   *
   * @throws InvalidOptionError if the cluster runs on threads.
   */
  clock(peer: Target, fault: ClockFault): Undo;
  /** Makes a tracker step down and notify its followers. */
  resign(peer: Target): Promise<void>;
  /**
   * Makes the peers' election timers expire at the same time (`align`) or far apart (`spread`).
   * The pre-vote settles a tie, which shows as `election.yield` events. The change takes effect at
   * the next heartbeat or election round. It ends for each peer when that peer enters a new epoch.
   *
   * @param peers The affected peers. Default: all running peers.
   */
  timers(how: "align" | "spread", peers?: readonly Target[]): Promise<void>;
  /**
   * Keeps the name registry down until the fault is undone. To let it restart immediately, use
   * `Cluster.crashRegistry` instead.
   */
  registry(): Undo;
  /** Returns the faults that are currently in effect. */
  active(): readonly ActiveFault[];
  /** Undoes all ongoing faults, starting with link faults, and returns them. */
  undoAll(): Promise<readonly ActiveFault[]>;
}
