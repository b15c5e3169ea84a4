// Counts and explains the tells of a user's system that reached no actor.

import { placeholderId } from "../../actors/refs/name_refs.ts";
import { printable } from "../../actors/util/text.ts";
import type { CheckResult, TraceLine } from "../core/results/run_result.ts";

/** The start of the receiver's ID in a message to a name that no actor has. */
const UNREGISTERED = placeholderId("");

/** Follows the `deadletter` events of one run. */
export class DeadLetters {
  #count = 0;
  #first: string | undefined;
  /** The first dead letter that no exit or overload explains, which makes it a mistake. */
  #firstMistake: string | undefined;
  readonly #exited = new Set<unknown>();

  observe({ kind, data = {} }: TraceLine): void {
    if (kind === "actor.exited") this.#exited.add(data["actor"]);
    if (kind !== "deadletter") return;
    const { to, method, why, count = 1 } = data;
    const name = String(to).startsWith(UNREGISTERED)
      ? String(to).slice(UNREGISTERED.length)
      : undefined;
    this.#count += Number(count);
    this.#first ??= `${method}() to ${name ?? to} (${why})`;
    if (why === "no_method") {
      this.#firstMistake ??= `${method}(), because the receiver has no such method`;
    } else if (why === "noproc" && name !== undefined && !this.#exited.has(name)) {
      this.#firstMistake ??= `${method}(), because no actor named "${name}" had started. ` +
        "Check the name, or set options.beginTogether and send the first messages from begin()";
    }
  }

  get summary(): { readonly count: number; readonly example: string } | undefined {
    const example = this.#firstMistake ?? this.#first;
    return example === undefined ? undefined : { count: this.#count, example: printable(example) };
  }

  /**
   * Judges a system that has fallen silent. After a mistake, it may be waiting for the lost message,
   * so the run proves nothing. Returns undefined if there was no mistake.
   */
  explainStall(): CheckResult | undefined {
    if (this.#firstMistake === undefined) return undefined;
    const message = printable(`the system fell silent after it lost ${this.#firstMistake}`);
    return { check: "dead-letters", verdict: "inconclusive", message };
  }
}
