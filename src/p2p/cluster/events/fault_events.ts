// Defines the events of the faults that only clusters support, and the events of scenarios.

import type { InjectedFault } from "../../../actors/runtime/core/events/fault_events.ts";
import type { PeerId } from "../../../distributed/election/mod.ts";
import type { FaultVerb } from "../faults/fault_table.ts";

/**
 * The events of the faults that only clusters support. The faults `campaign`, `addVoter` and
 * `removeVoter` have none, because election events report them.
 */
export interface ClusterFaultEvents {
  /**
   * A fault crashed a peer and erased its vote record. The peer restarts as a learner, which cannot
   * vote.
   */
  "fault.wipe": InjectedFault;
  /**
   * A fault crashed a peer while it wrote its vote record (a torn write). The peer restarts as a
   * learner, which cannot vote.
   */
  "fault.tear": InjectedFault;
  /** A fault gives a peer a physical line. `up` and `down` are in bytes per second. */
  "fault.bandwidth": InjectedFault & {
    /** The rate of the uplink. Absent if the fault does not limit it. */
    readonly up?: number;
    /** The rate of the downlink. Absent if the fault does not limit it. */
    readonly down?: number;
  };
  /** A fault makes the tracker step down and notify its followers. */
  "fault.resign": InjectedFault;
  /** A fault crashed the name registry. With `hold`, it stays down until the fault is undone. */
  "fault.registry": InjectedFault & {
    /** Set if the registry stays down until the fault is undone. */
    readonly hold?: true;
  };
  /** A fault killed the peers' supervisor, and with it every peer. */
  "fault.supervisor": InjectedFault;
  /** A fault makes the election timers of peers expire at the same time, or far apart. */
  "fault.timers": InjectedFault & {
    /** Whether the timers expire at the same time or far apart. */
    readonly how: "align" | "spread";
  };
}

/** The `data` of the `lab.*` lines that a scenario adds to the trace of a run, by kind. */
export interface LabEventMap {
  /** A scenario injected a fault. `peers` lists its targets, and `skipped` those that were down. */
  "lab.fault": {
    /** The ID of this injection, such as `f3` or `f3.2`. */
    readonly id: string;
    /** The ID of the planned fault. */
    readonly planned: string;
    /** The kind of fault, such as `crash`. */
    readonly verb: FaultVerb;
    /** The target peers. */
    readonly peers: readonly string[];
    /** The targets that the fault did not affect, because they were already down. */
    readonly skipped?: readonly string[];
    /** The fault's parameters, with all random choices resolved. */
    readonly with: Readonly<Record<string, unknown>>;
    /** The random rates that each target got from the ranges in `with`, in bytes per second. */
    readonly rates?: Readonly<Record<string, { readonly up?: number; readonly down?: number }>>;
    /** The planned duration, in milliseconds. */
    readonly for?: number;
  };
  /** A scenario undid the fault `id`, or a restart or crash ended that fault. */
  "lab.undone": {
    /** The ID of the injection. */
    readonly id: string;
  };
  /** A scenario could not inject the fault `id`. */
  "lab.failed": {
    /** The ID of the injection. */
    readonly id: string;
    /** The reason why the fault could not be injected. */
    readonly why: string;
  };
  /**
   * An operation in the history of a scenario with `system` ended. `begin` is its start time.
   * `outcome` is `ok`, `error`, or `pending` if the run ended first. `result` is the reply or the
   * error.
   */
  "lab.operation": {
    /** The client that made the call. */
    readonly client: string;
    /** The method and its arguments. */
    readonly call: string;
    /** The start time, in milliseconds since the start of the run. */
    readonly begin: number;
    /** How the operation ended. */
    readonly outcome: "ok" | "error" | "pending";
    /** The reply or the error. */
    readonly result: string;
  };
  /** In a scenario with `system`, `work` or one of its listeners or timers threw `error`. */
  "lab.error": {
    /** The type and message of the error. */
    readonly error: string;
  };
  /**
   * In a simulated scenario with `system`, a message was handled, lost, or still undelivered at the
   * end. `kind` is `ask`, `tell`, `answer` or `refusal`. `sent` is the time of sending.
   */
  "lab.message": {
    /** `ask`, `tell`, `answer` or `refusal`. */
    readonly kind: string;
    /** The sender. */
    readonly from: string;
    /** The receiver. */
    readonly to: string | undefined;
    /** The method that the message called. */
    readonly method: string | undefined;
    /** A description of the message and of what happened to it. */
    readonly text: string;
    /** The time of sending, in milliseconds since the start of the run. Older traces lack it. */
    readonly sent?: number;
    /** Orders the send among the `seq` numbers of the trace. Absent if unknown. */
    readonly sentSeq?: number;
    /** Set if the receiver never handled the message. */
    readonly undelivered?: true;
    /** Set if an undelivered message was not lost, but still on its way when the run ended. */
    readonly inFlight?: true;
  };
  /** In a simulated scenario with `system`, `actor` called `method` of the console. */
  "lab.log": {
    /** The actor, or its thread if that has several actors and the caller is unknown. */
    readonly actor: string;
    /** The method of the console, such as `log` or `error`. */
    readonly method: string;
    /** The output, without its last line break. */
    readonly text: string;
  };
  /** In a simulated scenario with `system`, a crash lost or interrupted a disk write of `actor`. */
  "lab.disk": {
    /** The actor that owns the disk. */
    readonly actor: string;
    /** The loss and the path, such as `loses an unsynced write to /data/log`. */
    readonly text: string;
  };
  /** A peer arrived, and started a download that has `arrivals` in the scenario's workload. */
  "lab.arrival": {
    /** The ID of the task. */
    readonly id: string;
    /** The peer that arrived. */
    readonly peer: PeerId | undefined;
  };
  /**
   * A peer applied a `limit` action. `limits` has every limit that the scenario's actions have set
   * for the peer, such as `upBytesPerSecond`. A removed limit is `unlimited`.
   */
  "lab.limit": {
    /** The ID of the task. */
    readonly id: string;
    /** The peer whose limits changed. */
    readonly peer: PeerId | undefined;
    /** The limits, by their names in `TransferLimits`. */
    readonly limits: Readonly<Record<string, number | "unlimited">>;
  };
  /** A peer could not complete a task from the scenario's workload. */
  "lab.work_failed": {
    /** The ID of the task. */
    readonly id: string;
    /** The kind of task. */
    readonly work: string;
    /** The peer that ran the task. */
    readonly peer: PeerId | undefined;
    /** The error message. */
    readonly why: string;
  };
}
