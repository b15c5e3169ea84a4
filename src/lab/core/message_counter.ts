// Counts the messages of a run, by kind and by the time at which they were sent.

import { bisect } from "../../actors/util/bisect.ts";
import { type NamedSamples, oneSample } from "./samples.ts";

/** Counts messages. Times are milliseconds since the start of the run. */
export class MessageCounter {
  readonly #byKind = new Map<string, number>();
  /** The send times in ascending order. */
  readonly #times: number[] = [];

  add(kind: string, t: number): void {
    this.#byKind.set(kind, (this.#byKind.get(kind) ?? 0) + 1);
    // Threads report their messages a little out of order.
    if (t >= (this.#times.at(-1) ?? 0)) this.#times.push(t);
    else this.#times.splice(this.#countBefore(t), 0, t);
  }

  get byKind(): Record<string, number> {
    return Object.fromEntries(this.#byKind);
  }

  /** The samples `messages` and `messages.<kind>`. */
  get samples(): NamedSamples {
    const kinds = [...this.#byKind].map(([kind, n]) => [`messages.${kind}`, oneSample("count", n)]);
    return { messages: oneSample("count", this.#times.length), ...Object.fromEntries(kinds) };
  }

  /** Returns the number of messages that were sent at or after `from`, and before `to`. */
  between(from: number, to: number): number {
    return this.#countBefore(to) - this.#countBefore(from);
  }

  #countBefore(t: number): number {
    return bisect(this.#times.length, (i) => this.#times[i]! < t);
  }
}
