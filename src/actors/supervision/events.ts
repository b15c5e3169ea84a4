// The inputs and outputs of the supervisor's state machine: events, effects, replies and reports.

import type { FatalTell } from "../exit_reason.ts";
import type { ActorId, AnyRef, ExitReason, Refusal, SpawnOptions } from "../mod.ts";
import type { AnyChildSpec, ChildType, CompleteSpec, Restart, Shutdown } from "./spec.ts";

/** Identifies a child in a request, by its child ID or by its actor ID. */
export type ChildSelector = { readonly id: string } | { readonly actor: ActorId };

/** A request to the supervisor, before validation. */
export type SupervisorCall =
  | { readonly kind: "start_child"; readonly spec: AnyChildSpec }
  | { readonly kind: "start_dynamic"; readonly args: unknown; readonly options: SpawnOptions }
  | { readonly kind: "terminate_child"; readonly child: ChildSelector }
  | { readonly kind: "restart_child"; readonly child: ChildSelector }
  | { readonly kind: "delete_child"; readonly child: ChildSelector }
  | { readonly kind: "get_child_spec"; readonly child: ChildSelector }
  | { readonly kind: "which_children" }
  | { readonly kind: "count_children" };

/** Events are handled one at a time, and are queued while an operation is in progress. */
export type SupervisorEvent =
  /** Starts the static children. This is always the first event, and occurs exactly once. */
  | { readonly kind: "start" }
  /** `info` is extra data for the caller, like `Info` in OTP's `{ok, Pid, Info}` result. */
  | {
    readonly kind: "started";
    readonly token: number;
    readonly ref: AnyRef;
    readonly info?: unknown;
  }
  | { readonly kind: "start_failed"; readonly token: number; readonly error: Error }
  /** The child's `init` returned `ignore`. */
  | { readonly kind: "start_ignored"; readonly token: number }
  /** A monitored actor exited. This may arrive for any actor, at any time, and more than once. */
  | {
    readonly kind: "exited";
    readonly actor: ActorId;
    readonly reason: ExitReason;
    /**
     * If true, the supervisor delays the child's restart until a `backoff_elapsed` event arrives,
     * even if no backoff is configured. Fault injection uses this flag to keep a crashed child from
     * restarting.
     */
    readonly held?: boolean;
    readonly fatalTell?: FatalTell | undefined;
    /** If true, the child has stopped as part of the system's shutdown, and stays stopped. */
    readonly final?: boolean;
  }
  /** The child supervisor `actor` has reported the names that its restart would register again. */
  | { readonly kind: "nested_names"; readonly actor: ActorId; readonly names: readonly string[] }
  /** The actor that a `stop` effect targeted has exited. */
  | { readonly kind: "stopped"; readonly actor: ActorId; readonly reason: ExitReason }
  /** Scheduled by a `try_again` effect, to retry the failed start of the child `key`. */
  | { readonly kind: "try_again"; readonly key: string; readonly token: number }
  /** The delay of a `backoff` effect has elapsed. */
  | { readonly kind: "backoff_elapsed"; readonly key: string; readonly token: number }
  | { readonly kind: "request"; readonly request: number; readonly call: SupervisorCall }
  /** The supervisor itself was asked to stop. */
  | { readonly kind: "shutdown"; readonly reason: ExitReason };

/** One entry in the result of `whichChildren`. */
export interface ChildInfo {
  /** The ID of the child, or `undefined` for a child of a dynamic supervisor. */
  readonly id: string | undefined;
  /** The running actor, `"restarting"` during a restart, or `undefined` if the child is stopped. */
  readonly ref: AnyRef | "restarting" | undefined;
  /** Whether the child is a worker or a supervisor. */
  readonly type: ChildType;
  /** The number of times that the supervisor has restarted the child automatically. */
  readonly restarts: number;
}

/** The result of `countChildren`. */
export interface ChildCounts {
  /**
   * The number of child specifications, including stopped children. Always 1 for a dynamic
   * supervisor.
   */
  readonly specs: number;
  /** The number of running children. Children that are restarting are not counted. */
  readonly active: number;
  /** The number of children of type `supervisor`, running or not. */
  readonly supervisors: number;
  /** The number of children of type `worker`, running or not. */
  readonly workers: number;
}

/**
 * The result of `getChildSpec`: a child's specification with defaults applied, without `start` and
 * `args`.
 */
export interface ChildSpecInfo {
  /** The ID of the child. */
  readonly id: string;
  /** When the supervisor restarts the child. */
  readonly restart: Restart;
  /** How the supervisor stops the child. */
  readonly shutdown: Shutdown;
  /** Whether the child's exit can shut down the supervisor. */
  readonly significant: boolean;
  /** Whether the child is a worker or a supervisor. */
  readonly type: ChildType;
  /** The name under which the child is registered, if any. */
  readonly name: string | undefined;
}

/** `ref` is undefined if the child's `init` returned `ignore`. */
export interface StartResult {
  readonly ref: AnyRef | undefined;
  readonly info: unknown;
}

/** The supervisor's reply to a request: a value or a refusal. */
export type SupervisorReply =
  | {
    readonly ok: true;
    readonly value: StartResult | readonly ChildInfo[] | ChildCounts | ChildSpecInfo | undefined;
  }
  | { readonly ok: false; readonly error: Refusal };

/** A notable occurrence, which the supervisor emits as the system event `supervisor.<kind>`. */
export type SupervisorReport =
  /** A child exited unexpectedly (OTP's `child_terminated`). */
  | { readonly kind: "child_failed"; readonly id: string; readonly reason: ExitReason }
  /** `attempt` counts the restarts in the intensity window. `delay` is the backoff in ms. */
  | {
    readonly kind: "restart";
    readonly id: string;
    readonly attempt: number;
    readonly delay: number;
    readonly reason: ExitReason | undefined;
  }
  /** A child did not start (OTP's `start_error`). */
  | { readonly kind: "start_failed"; readonly id: string; readonly error: Error }
  /** A child that was asked to stop exited with an unexpected reason (OTP's `shutdown_error`). */
  | { readonly kind: "shutdown_error"; readonly id: string; readonly reason: ExitReason }
  /** OTP's `reached_max_restart_intensity`. `why` is the restart limit that was exceeded. */
  | {
    readonly kind: "gave_up";
    readonly id: string;
    readonly why: "intensity" | "max_restarts";
    readonly intensity: number;
    readonly periodMs: number;
  }
  /** The supervisor is shutting down because a significant child exited. */
  | { readonly kind: "auto_shutdown"; readonly id: string };

/** An action for the supervisor actor to perform. Any result is reported back as an event. */
export type SupervisorEffect =
  /** The result is a `started`, `start_failed` or `start_ignored` event with the same token. */
  | { readonly kind: "start"; readonly token: number; readonly spec: CompleteSpec }
  /**
   * Stops a child with `reason`, and kills it after `timeout`, or at once for `brutal_kill`. The
   * result is a `stopped` event.
   */
  | {
    readonly kind: "stop";
    readonly ref: AnyRef;
    readonly reason: ExitReason;
    readonly timeout: Shutdown;
  }
  /** Queues a `try_again` event at the back of the supervisor's own mailbox. */
  | { readonly kind: "try_again"; readonly key: string; readonly token: number }
  /** Schedules a `backoff_elapsed` event after `ms` milliseconds. */
  | { readonly kind: "backoff"; readonly key: string; readonly token: number; readonly ms: number }
  /** Cancels a scheduled `backoff_elapsed` event. If the event arrives anyway, it is ignored. */
  | { readonly kind: "cancel_backoff"; readonly token: number }
  /** Declares the names `added` with `registry.expect()`, and withdraws the names `gone`. */
  | {
    readonly kind: "expect";
    readonly added: readonly string[];
    readonly gone: readonly string[];
  }
  /** Replaces the names whose restart is held up by a start that has timed out. */
  | { readonly kind: "stall"; readonly names: readonly string[] }
  | { readonly kind: "reply"; readonly request: number; readonly answer: SupervisorReply }
  | { readonly kind: "report"; readonly report: SupervisorReport }
  /** Reports that all static children have started. */
  | { readonly kind: "up" }
  /**
   * Exits with `reason` after all children have stopped. The reason's `detail` is a ChildStartError
   * if a static child failed to start.
   */
  | { readonly kind: "exit"; readonly reason: ExitReason };
