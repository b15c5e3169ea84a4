// Defines the events of the faults that any actor system supports.

import type { ClockFault, DiskFault, LinkFault } from "../faults/api.ts";
import type { PeerId } from "./machine_events.ts";

type FaultTargets = {
  /** The fault's sequence number. */
  readonly id: number;
  /** The affected peers, or the names of the affected actors. */
  readonly peers: readonly string[];
  /** The only element of `peers`, if there is exactly one. */
  readonly peer?: PeerId;
};

/** The fields that the events of all injected faults share. */
export type InjectedFault = FaultTargets & {
  /** The machine that injected the fault, if it is not this machine. */
  readonly by?: string;
};

/** The events of the faults that any actor system supports. */
export interface SystemFaultEvents {
  /** A fault crashed a peer or an actor. */
  "fault.crash": InjectedFault & {
    /** The kind of crash, such as `terminate`. */
    readonly how: string;
  };
  /** A fault restarts a peer or an actor. A running peer is stopped first. */
  "fault.restart": InjectedFault;
  /** A fault suspended a thread, which handles no messages or timers until the pause ends. */
  "fault.pause": InjectedFault & {
    /** True if the thread's clock stops too, as in system sleep. */
    readonly asleep?: boolean;
  };
  /** A fault slows down a thread by adding a delay to everything that the thread does. */
  "fault.slow": InjectedFault & {
    /** The added delay, in milliseconds. */
    readonly ms: number;
  };
  /** A fault split the network, so that the `groups` cannot exchange messages. */
  "fault.partition": InjectedFault & {
    /** The groups that stay connected internally. */
    readonly groups: readonly (readonly string[])[];
    /** True if messages still pass from earlier groups to later groups. */
    readonly oneWay: boolean;
  };
  /**
   * A fault delays, drops, duplicates, reorders or holds the messages that the peers or actors in
   * `from` send to those in `to`.
   */
  "fault.link": InjectedFault & LinkFault & {
    /** The senders. */
    readonly from: readonly string[];
    /** The receivers. */
    readonly to: readonly string[];
    /** A number that the parts of one fault of a cluster share, such as its two directions. */
    readonly batch?: number;
  };
  /** A fault affects a disk: slow writes, failing writes, a full disk or writes that hang. */
  "fault.disk": InjectedFault & DiskFault;
  /** A fault makes a thread's clock run fast, run slow or jump. Simulation only. */
  "fault.clock": InjectedFault & ClockFault;
  /**
   * An injected fault ended, because the fault was undone or the affected peer exited. `id`
   * identifies the fault.
   */
  "fault.undone": FaultTargets & {
    /** The kind of fault, such as `pause`. */
    readonly verb: string;
  };
}
