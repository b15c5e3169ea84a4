// Errors for threads that hang, run out of memory, or keep running after termination.

import type { ActorId, HeapLimits, NodeId } from "../../mod.ts";
import { reviveError, TroupeError } from "../../mod.ts";
import { pluralize } from "../../util/text.ts";
import type { Suspicion } from "./liveness/liveness.ts";

/**
 * A thread was terminated because it blocked its event loop for too long. The thread's actors exit
 * with the reason `nodedown`, which has this error as its `cause`. Split up long computations, or
 * raise `liveness.acceptablePauseMs`.
 */
export class UnresponsiveError extends TroupeError {
  /** The error code, `unresponsive`. */
  readonly code = "unresponsive";
  /** The ID of the thread. */
  readonly node: NodeId;
  /** Milliseconds since the thread's last heartbeat. */
  readonly silentMs: number;
  /**
   * The failure detector's suspicion level, which rises while the thread sends no heartbeat. The
   * probability that a healthy thread goes `silentMs` milliseconds without a heartbeat is 10^-phi.
   */
  readonly phi: number;
  /** The actor that was blocking the thread, if known. */
  readonly actor: ActorId | undefined;
  /** The method that was blocking the thread, if known. */
  readonly method: string | undefined;

  /**
   * Creates the error for the thread `node` from the failure detector's findings.
   *
   * @param isForKill whether the thread is terminated because it could not carry out a kill
   */
  constructor(node: NodeId, { silentMs, phi, current }: Suspicion, isForKill: boolean = false) {
    const work = current === undefined
      ? ""
      : ` while ${current.actor} was running "${current.method ?? "a method"}"`;
    const ending = isForKill
      ? "It was terminated, because one of its actors was killed and it could not end that actor"
      : "Split up long computations, or raise liveness.acceptablePauseMs";
    super(
      `Thread ${node} was unresponsive for ${Math.round(silentMs)} ms${work}. ${ending}`,
    );
    this.node = node;
    this.silentMs = silentMs;
    this.phi = phi;
    this.actor = current?.actor;
    this.method = current?.method;
  }
}

/**
 * A thread reached its heap limit and was terminated. Reduce the memory use of its actors, or raise
 * the limits in the `heap` spawn option.
 */
export class OutOfMemoryError extends TroupeError {
  /** The error code, `out_of_memory`. */
  readonly code = "out_of_memory";
  /** The `heap` option of the thread. Empty if the thread used the runtime's default limits. */
  readonly heap: HeapLimits;

  /** Creates the error for the thread `node`, which had the limits `heap`. */
  constructor(node: NodeId, heap: HeapLimits) {
    const limits = Object.entries(heap).map(([key, mb]) => `heap.${key} = ${mb} MiB`);
    const which = limits.length === 0 ? "the runtime's default limit" : limits.join(", ");
    super(
      `Thread ${node} ran out of heap memory (${which}). Use less memory, or raise the heap option`,
    );
    this.heap = heap;
  }
}

/**
 * A new thread cannot start because too many terminated threads are still running (the limit is
 * `maxZombies`). This happens on Deno, which cannot interrupt a loop that never yields. Make long
 * loops yield to the event loop, or raise `maxZombies`.
 */
export class TooManyZombiesError extends TroupeError {
  /** The error code, `too_many_zombies`. */
  readonly code = "too_many_zombies";
  /** The IDs of the terminated threads that are still running. */
  readonly nodes: readonly NodeId[];

  /** Creates the error for the zombie threads `nodes`. `limit` is `maxZombies`. */
  constructor(nodes: readonly NodeId[], limit: number) {
    super(
      `Cannot start a thread: ${pluralize(nodes.length, "terminated thread")} ${
        nodes.length === 1 ? "is" : "are"
      } still running (${nodes.join(", ")}), ` +
        `and maxZombies is ${limit}. Make long loops yield to the event loop, or raise maxZombies`,
    );
    this.nodes = nodes;
  }
}

reviveError({ UnresponsiveError, OutOfMemoryError, TooManyZombiesError });
