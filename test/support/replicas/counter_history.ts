// Checks the replies of one counter against each other, and against its stored value.

import type { Reply } from "./replica.ts";

export type Violation = "a stale read" | "two writers" | "reordered calls";

export class CounterHistory {
  /** The results of the acknowledged writes. */
  readonly #written = new Set<number>();
  readonly #latestBySender = new Map<object, { order: number; value: number }>();
  #uncertainWrites = 0;
  #highest = 0;
  #calls = 0;

  /** Records the start of a call, and returns the function that checks its reply. */
  begin(sender: object, isWrite: boolean): (reply: Reply) => Violation | undefined {
    const [order, floor] = [++this.#calls, this.#highest];
    return (reply) => {
      if ("error" in reply) {
        if (isWrite && reply.delivered !== "no") this.#uncertainWrites++;
        return undefined;
      }
      const { value } = reply;
      this.#highest = Math.max(this.#highest, value);
      if (!isWrite) return value < floor ? "a stale read" : undefined;
      if (value <= floor || this.#written.has(value)) return "two writers";
      this.#written.add(value);
      const latest = this.#latestBySender.get(sender) ?? { order: 0, value: 0 };
      this.#latestBySender.set(sender, { order, value });
      return (order > latest.order) === (value > latest.value) ? undefined : "reordered calls";
    };
  }

  /** Checks the stored value after all calls have ended. */
  checkStored(value: number): string | undefined {
    if (value < this.#highest) return "a lost write";
    return value > this.#written.size + this.#uncertainWrites ? "a repeated write" : undefined;
  }
}
