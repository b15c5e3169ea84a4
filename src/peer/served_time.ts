import type { Event, State } from "../election/mod.ts";
import { isServing, leaseUntil } from "../election/mod.ts";

/**
 * Notes until when a tracker had its lease, which ends by time, or because a new electorate has not answered yet. That is told once: when
 * the peer is no tracker any more, has its lease again, or still has none when its timer fires.
 */
export class ServedTime {
  /** Whether its lease held after the last step. */
  #serves = false;
  /** When that was over, ms on its own clock, until it is told. */
  #until: number | undefined;

  /**
   * Takes in a step at `now`. Gives until when the tracker of `before` served, ms on its own clock, if that is to be told now.
   *
   * @param awake for the event `slept`: the last moment before the sleep
   */
  step(
    before: State,
    after: State,
    event: Event,
    now: number,
    awake: number = now,
  ): number | undefined {
    const serves = isServing(after, now);
    if (this.#serves && !(serves && isServing(before, now))) {
      this.#until = Math.min(event.kind === "slept" ? awake : now, leaseUntil(before));
    }
    this.#serves = serves;
    const mayLeave = after.role === "tracker" && !serves && event.kind !== "timer" &&
      event.kind !== "slept";
    if (mayLeave) return undefined;
    const until = this.#until;
    this.#until = undefined;
    return until;
  }
}
