// Limits the log lines of a peer whose pre-votes keep failing, as they do without a quorum.

import type { SystemEvent } from "../../../actors/mod.ts";

const PERIOD_MS = 60_000;

/** The events that each round of pre-votes can repeat without changing an epoch or a role. */
const REPEATING_KINDS: ReadonlySet<string> = new Set([
  "election.prevote",
  "election.prevote_grant",
  "election.deny",
]);

/** Events of one kind without a pause of a minute. */
interface Series {
  readonly firstAt: number;
  lastAt: number;
  loggedAt: number;
  skipped: number;
}

/** Admits the first minute of a series, and then one event per minute until the role changes. */
export class RepeatedEvents {
  readonly #series = new Map<string, Series>();

  /**
   * Returns `undefined` if the event must not be logged, and otherwise the number of events that
   * were skipped since the last logged event of its series.
   */
  admit({ kind, at }: Pick<SystemEvent, "kind" | "at">): number | undefined {
    if (kind === "peer.role") this.#series.clear();
    if (!REPEATING_KINDS.has(kind)) return 0;
    let series = this.#series.get(kind);
    if (series === undefined || at >= series.lastAt + PERIOD_MS) {
      series = { firstAt: at, lastAt: at, loggedAt: at, skipped: 0 };
      this.#series.set(kind, series);
    }
    series.lastAt = at;
    if (at >= series.firstAt + PERIOD_MS && at < series.loggedAt + PERIOD_MS) {
      series.skipped++;
      return undefined;
    }
    const { skipped } = series;
    series.skipped = 0;
    series.loggedAt = at;
    return skipped;
  }
}
