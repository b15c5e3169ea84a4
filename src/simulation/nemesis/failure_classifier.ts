// Decides whether a test failure is an expected result of injected faults, and therefore not
// evidence of a bug.

import { ActorError, type ActorId } from "../../actors/mod.ts";
import { NotReachedError, StalledError } from "../errors.ts";
import type { Nemesis } from "./nemesis.ts";
import { isError } from "../../actors/util/is_error.ts";
import type { LiveEvent } from "../../actors/runtime/core/events/event_map.ts";

/** The codes with which the runtime reports that an actor could not be reached in time. */
const UNAVAILABLE: ReadonlySet<string> = new Set([
  "timeout",
  "noproc",
  "aborted",
  "stash_full",
  "mailbox_full",
  "owner_lost",
]);

/** Returns whether `error`, or an error that caused it, reports an unavailable actor. */
export function stemsFromUnavailability(error: unknown): boolean {
  for (let depth = 0; isError(error) && depth < 10; error = error.cause, depth++) {
    if (error instanceof ActorError && UNAVAILABLE.has(error.code)) return true;
  }
  return false;
}

/**
 * Follows the actor exits in one run, to distinguish the consequences of injected faults from bugs.
 */
export class FailureClassifier {
  readonly #nemesis: Nemesis;
  readonly #isSupervised: (id: ActorId | undefined) => boolean;
  /** Whether an actor crashed or failed to start because of an error in its own code. */
  #hadOwnError = false;
  #gaveUp = false;
  /** An unsupervised actor that exited because of a fault, and therefore stays down. */
  #lostActor: string | undefined;

  constructor(nemesis: Nemesis, isSupervised: (id: ActorId | undefined) => boolean) {
    this.#nemesis = nemesis;
    this.#isSupervised = isSupervised;
  }

  /** Records the events that may explain a later failure of the test. */
  observe({ kind, name, actor, data }: LiveEvent): void {
    const { isDisturbed } = this.#nemesis;
    if (kind === "supervisor.gave_up") this.#gaveUp ||= isDisturbed;
    else if (kind === "supervisor.start_failed") {
      this.#hadOwnError ||= !stemsFromUnavailability(data.error);
    } else if (kind === "actor.crashed" || kind === "actor.exited") {
      const { reason } = data;
      if (reason.kind !== "error") return;
      if (!stemsFromUnavailability(reason.error)) this.#hadOwnError = true;
      else if (isDisturbed && !this.#isSupervised(actor)) this.#lostActor ??= name ?? String(actor);
    }
  }

  /** Returns a reason if injected faults explain `error`, or `undefined` for a real failure. */
  findInconclusiveReason(error: unknown): string | undefined {
    if (this.#hadOwnError) return undefined;
    if (this.#gaveUp) {
      return "a supervisor exceeded its restart limit (raise its intensity; if onGiveUp is set, " +
        "the root is not restarted)";
    }
    const isUnavailable = error instanceof ActorError && stemsFromUnavailability(error);
    const isStuck = error instanceof NotReachedError || error instanceof StalledError;
    if (this.#lostActor !== undefined && (isUnavailable || isStuck)) {
      return `${this.#lostActor} crashed when one of its calls failed, and has no supervisor`;
    }
    if (!isUnavailable || !this.#nemesis.mayHaveCaused(error)) return undefined;
    return `the test did not catch a failed call (${error.message.split(". ", 1)[0]})`;
  }
}
