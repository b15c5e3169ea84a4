// The errors of a search in which no run failed, but the runs did not test enough.

import { TroupeError } from "../../actors/mod.ts";
import type { Happened } from "../trace/trace_recorder.ts";

/**
 * All seeds of `everySeed` passed, but an event listed in the `sometimes` option never occurred.
 * Check the event's name, or change the test so that the event can occur.
 */
export class NeverHappenedError extends TroupeError {
  /** The error code, `never_happened`. */
  readonly code = "never_happened";
  /** The required events that never occurred. */
  readonly missing: readonly string[];
  /** Event counts, summed over all seeds. */
  readonly happened: Happened;

  /** Creates the error for the `missing` events, given the counts of those that `happened`. */
  constructor(missing: readonly string[], happened: Happened) {
    const kinds = Object.keys(happened).filter((what) => happened[what]! > 0);
    super(
      "All seeds passed, but these events required by the sometimes option never occurred: " +
        `${missing.join(", ")}. Events that did occur: ${kinds.join(", ") || "none"}`,
    );
    this.missing = missing;
    this.happened = happened;
  }
}

/**
 * All runs of a test passed, but no operation in any history received a reply, or one of a
 * workload's operations never succeeded. Make sure that the clients can reach the actor, and that
 * the actor accepts their calls.
 */
export class NoAnswersError extends TroupeError {
  /** The error code, `no_answers`. */
  readonly code = "no_answers";

  /** @param operations The operations that never succeeded, if others did. */
  /** Creates the error for the `operations` without a reply. Default: all operations. */
  constructor(operations: readonly string[] = []) {
    super(
      operations.length > 0
        ? `Every call to ${operations.join(", ")} was refused or received no reply, so the ` +
          "histories show nothing about it. Make sure that the workload's calls can succeed."
        : "No operation in any history received a reply, so linearizability was not checked. " +
          "Make sure that the clients can reach the actor.",
    );
  }
}

/**
 * No seed of `everySeed` failed, but its faults tested too little: no random fault could be injected,
 * most seeds ended early because a call failed during a fault, or a fault targeted a name that no
 * seed had. The message names the cause. Catch the errors of calls that may fail, and supervise
 * actors that may crash.
 */
export class InconclusiveError extends TroupeError {
  /** The error code, `search_inconclusive`. */
  readonly code = "search_inconclusive";
}
