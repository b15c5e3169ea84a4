// Turns successive snapshots into message rates, time shares and mailbox lengths over time.

import type { ActorRow, Snapshot } from "./protocol.ts";

/** The length of the history that is kept for charts. */
export const HISTORY_MS = 60_000;
/** An actor that is missing from the snapshots for at most this long keeps its history. */
const RESTART_GAP_MS = 10_000;
const SMOOTHED_SAMPLES = 5;
/** A snapshot is taken only between blocks, so two close snapshots would show too small a share. */
const MIN_BLOCKED_WINDOW_MS = 900;

/** The measurements of one actor, or of the whole system. All arrays end at the latest snapshot. */
export interface Series {
  /** Messages per second since the preceding snapshot. */
  readonly rates: number[];
  /** The fraction of the time since the preceding snapshot that was spent in handlers. */
  readonly busy: number[];
  /** The fraction of that time during which a handler blocked its thread. */
  readonly blocking: number[];
  readonly queued: number[];
  /** The number of running actors. */
  readonly actors: number[];
}

/** An actor with its history. The rates and mailboxes of a supervisor or pool include its descendants. */
export interface TrackedActor {
  readonly row: ActorRow;
  readonly series: Series;
  /** The number of this actor's descendants. Their rows directly follow this actor's row. */
  readonly descendants: number;
}

/** The recent message rates and mailbox lengths of an actor system, for charts. */
export class ObservedHistory {
  /** The timestamps of the stored snapshots, oldest first. */
  readonly times: number[] = [];
  /** The whole system, including actors that have exited. Its time shares are those of the main thread. */
  readonly total: Series = emptySeries();
  readonly #series = new Map<string, { readonly series: Series; readonly seenAt: number }>();
  /** The rows of the latest snapshot, with the estimated work of unresponsive actors. */
  #previous = new Map<string, ActorRow>();
  #actors: readonly TrackedActor[] = [];
  #threads: Snapshot["threads"] = [];
  readonly #blocked: { readonly at: number; readonly ms: number }[] = [];

  get actors(): readonly TrackedActor[] {
    return this.#actors;
  }

  add(
    { at, actors, threads, blockedMs }: Pick<Snapshot, "at" | "actors" | "threads" | "blockedMs">,
  ): void {
    const elapsedMs = at - (this.times.at(-1) ?? at);
    this.times.push(at);
    while (at - (this.times[1] ?? at) >= HISTORY_MS) this.times.shift();
    const append = (series: Series, sample: Sample): void => {
      // The first snapshot has no predecessor from which to compute a rate.
      if (elapsedMs > 0) {
        series.rates.push(sample.handled * 1_000 / elapsedMs);
        series.busy.push(Math.min(1, sample.busyMs / elapsedMs));
        series.blocking.push(Math.min(1, sample.blockingMs / elapsedMs));
      }
      series.queued.push(sample.queued);
      series.actors.push(sample.actors);
      for (const values of Object.values(series)) {
        values.splice(0, values.length - this.times.length);
      }
    };
    const previous = this.#previous;
    this.#previous = estimateBlockedWork(actors, previous, elapsedMs);
    const tracked: TrackedActor[] = [];
    // In `actors`, children come after their parent. Iterating in reverse therefore sums all
    // children before it reaches their parent. The array holds the running total for each tree
    // depth.
    const sumsByDepth: Sums[] = [];
    for (const row of actors.toReversed()) {
      const id = row.id ?? row.key;
      const own = sampleRow(this.#previous.get(id)!, previous.get(id));
      const subtree = addSums(
        { ...row.isMember ? NO_SUMS : own, rows: 1 },
        sumsByDepth[row.depth + 1],
      );
      sumsByDepth.length = row.depth + 1;
      sumsByDepth[row.depth] = addSums(subtree, sumsByDepth[row.depth]);
      const series = this.#series.get(row.key)?.series ?? emptySeries();
      this.#series.set(row.key, { series, seenAt: at });
      append(series, includeDescendants(row, own, subtree));
      tracked.push({ row, series, descendants: subtree.rows - 1 });
    }
    const total = sampleThreads(threads, this.#threads, sumsByDepth[0]?.queued ?? 0);
    // The estimate of the blocked time can miss short handlers, which are timed exactly.
    const blockingMs = Math.max(total.blockingMs, this.#addBlocked(at, blockedMs) * elapsedMs);
    append(this.total, { ...total, busyMs: blockingMs, blockingMs });
    this.#actors = tracked.reverse();
    this.#threads = threads;
    for (const [key, { series, seenAt }] of this.#series) {
      if (at - seenAt > RESTART_GAP_MS) this.#series.delete(key);
      else if (seenAt < at) append(series, NO_SAMPLE);
    }
  }

  /** Records the main thread's blocked time, and returns its recent share. */
  #addBlocked(at: number, ms: number = 0): number {
    const readings = this.#blocked;
    readings.push({ at, ms });
    while (at - (readings[1]?.at ?? at) >= MIN_BLOCKED_WINDOW_MS) readings.shift();
    return (ms - readings[0]!.ms) / (at - readings[0]!.at || 1);
  }
}

/** Returns the mean of the last few values. A single sample of a time share is too noisy. */
export function recentMean(values: readonly number[]): number {
  const recent = values.slice(-SMOOTHED_SAMPLES);
  return recent.reduce((sum, value) => sum + value, 0) / (recent.length || 1);
}

function emptySeries(): Series {
  return { rates: [], busy: [], blocking: [], queued: [], actors: [] };
}

/** The counters whose growth between two snapshots is charted. */
type Work = Pick<ActorRow, "handled" | "busyMs" | "blockingMs">;

/** The work since the preceding snapshot, and the current mailbox length and number of actors. */
interface Sample extends Work {
  readonly queued: number;
  readonly actors: number;
}

interface Sums extends Omit<Sample, "actors"> {
  readonly rows: number;
}

const NO_SAMPLE: Sample = { handled: 0, busyMs: 0, blockingMs: 0, queued: 0, actors: 0 };
const NO_SUMS: Sums = { ...NO_SAMPLE, rows: 0 };

function addSums(a: Sums, b: Sums = NO_SUMS): Sums {
  return {
    handled: a.handled + b.handled,
    busyMs: a.busyMs + b.busyMs,
    blockingMs: a.blockingMs + b.blockingMs,
    queued: a.queued + b.queued,
    rows: a.rows + b.rows,
  };
}

/** A supervisor or a pool counts the messages below it. A pool is as busy as its mean worker. */
function includeDescendants({ kind, pool }: ActorRow, own: Sample, subtree: Sums): Sample {
  if (kind === "worker" || kind === "group") return own;
  const { handled, queued, busyMs, blockingMs } = subtree;
  const size = Math.max(1, pool?.size ?? 1);
  return {
    ...own,
    handled,
    queued,
    ...pool && { busyMs: busyMs / size, blockingMs: blockingMs / size },
  };
}

function workSince(now: Work, before: Work = NO_SAMPLE): Work {
  return {
    handled: Math.max(0, now.handled - before.handled),
    busyMs: Math.max(0, now.busyMs - before.busyMs),
    blockingMs: Math.max(0, now.blockingMs - before.blockingMs),
  };
}

/**
 * Returns the rows by ID. A blocked thread cannot report its counters, but its heartbeat names the
 * running method. The elapsed time is therefore added to that actor, and to its group.
 */
function estimateBlockedWork(
  rows: readonly ActorRow[],
  previous: ReadonlyMap<string, ActorRow>,
  elapsedMs: number,
): Map<string, ActorRow> {
  const estimated = new Map<string, ActorRow>();
  let membersMs = 0;
  for (const row of rows.toReversed()) {
    const id = row.id ?? row.key;
    const before = previous.get(id);
    if (row.state !== "unresponsive" || before === undefined) {
      estimated.set(id, row);
    } else {
      // If the actor was already running a method, it has run several methods back to back.
      const runningMs = row.current && (before.current ? elapsedMs : row.current.sinceMs);
      const ms = row.kind === "group" ? membersMs : Math.min(runningMs ?? 0, elapsedMs);
      if (row.isMember) membersMs += ms;
      estimated.set(id, {
        ...row,
        busyMs: Math.max(row.busyMs, before.busyMs + ms),
        blockingMs: Math.max(row.blockingMs, before.blockingMs + ms),
      });
    }
    if (row.kind === "group") membersMs = 0;
  }
  return estimated;
}

function sampleRow(row: ActorRow, before: ActorRow | undefined): Sample {
  // A member that is listed for the first time may have run for long, so its past work is skipped.
  const { handled, busyMs, blockingMs } = workSince(
    row,
    before ?? (row.isMember ? row : undefined),
  );
  const actors = row.group?.running ?? 1;
  // The members of a group await concurrently, so the group shows the mean of their waits.
  const awaitingMs = Math.max(0, busyMs - blockingMs) / Math.max(1, actors);
  return { handled, busyMs: blockingMs + awaitingMs, blockingMs, queued: row.queued, actors };
}

function sampleThreads(
  threads: Snapshot["threads"],
  before: Snapshot["threads"],
  queued: number,
): Sample {
  const previous = new Map(before.map(({ id, usage }) => [id, usage]));
  const work = threads.map(({ id, usage }) => workSince(usage, previous.get(id)));
  const blockingMs = work[0]?.blockingMs ?? 0;
  return {
    handled: work.reduce((sum, { handled }) => sum + handled, 0),
    busyMs: blockingMs,
    blockingMs,
    queued,
    actors: threads.reduce((sum, { actors }) => sum + actors, 0),
  };
}
