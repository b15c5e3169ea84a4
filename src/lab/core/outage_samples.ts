// Derives failovers, unavailability, spurious elections and the time with several leaders.

import type { Samples } from "./results/run_result.ts";
import type { MessageCounter } from "./message_counter.ts";
import type { LeaderCount, Outage } from "./outages.ts";
import {
  deadlineOf,
  durationsOf,
  endsInTime,
  type NamedSamples,
  oneSample,
  type RunEnd,
} from "./samples.ts";

/** Times are milliseconds since the start of the run. Without `until`, the period did not end. */
export interface Period {
  readonly at: number;
  readonly until?: number | undefined;
}

/** An outage that a crash or a fault caused. */
export type FailoverOutage = Outage & {
  readonly lost: NonNullable<Outage["lost"]>;
  readonly cause: NonNullable<Outage["cause"]>;
};

/** Returns the outages that are failovers, finished or not. A leader that resumes needs none. */
export function failoversAmong(outages: readonly Outage[], end: RunEnd): FailoverOutage[] {
  return outages.filter((outage): outage is FailoverOutage => {
    const { cause, lost, next, until } = outage;
    return cause !== undefined &&
      (next !== lost || !endsInTime({ from: cause.at, to: until }, end));
  });
}

export function isFinished({ cause, agreedAt }: FailoverOutage, end: RunEnd): boolean {
  return endsInTime({ from: cause.at, to: agreedAt }, end);
}

/**
 * Counts the wins from time 0 that no crash or fault required, in the outages that began before the
 * cleanup. The first election is required.
 */
export function countSpurious(outages: readonly Outage[], end: RunEnd): number {
  const isUnforced = ({ cause, lost, wins }: Outage): boolean =>
    cause === undefined && (lost !== undefined || wins.some(({ since }) => since < 0));
  return beforeCleanup(outages, end).filter(isUnforced).flatMap(({ wins }) => wins)
    .filter(({ since }) => since >= 0).length;
}

/** Returns the periods that began before the run undid its faults. */
function beforeCleanup<T extends Period>(
  periods: readonly T[],
  { healedAt = Infinity }: RunEnd,
): T[] {
  return periods.filter(({ at }) => at < healedAt);
}

/** Returns the milliseconds that `periods` cover, from time 0 until the run undid its faults. */
export function totalMs(periods: readonly Period[], runEnd: RunEnd): number {
  const end = runEnd.healedAt ?? runEnd.at;
  return periods.reduce(
    (sum, { at, until = end }) => sum + Math.max(0, Math.min(until, end) - Math.max(at, 0)),
    0,
  );
}

export function outageSamples(
  outages: readonly Outage[],
  end: RunEnd,
  messages: MessageCounter,
): NamedSamples {
  const failovers = failoversAmong(outages, end);
  const spans = failovers.map(({ cause, agreedAt }) => ({ from: cause.at, to: agreedAt }));
  return {
    failover: durationsOf(spans, end),
    "failover.messages": countMessages(failovers, end, messages),
    unavailable: measureTotal(outages, end),
    spurious: oneSample("count", countSpurious(outages, end)),
  };
}

/** Returns the samples `several-leaders` and `split-brain`. */
export function overlapSamples(counts: readonly LeaderCount[], end: RunEnd): NamedSamples {
  const timeWithSeveral = (kind: "claiming" | "serving"): Samples => {
    const periods = counts.flatMap((count, i) =>
      count[kind] > 1 ? [{ at: count.at, until: counts[i + 1]?.at }] : []
    );
    return measureTotal(periods, end);
  };
  return {
    "several-leaders": timeWithSeveral("claiming"),
    "split-brain": timeWithSeveral("serving"),
  };
}

/** The total is a lower bound if one of its periods did not finish. */
export function measureTotal(periods: readonly Period[], end: RunEnd): Samples {
  const ms = totalMs(periods, end);
  return beforeCleanup(periods, end).every(({ at, until }) =>
      endsInTime({ from: at, to: until }, end)
    )
    ? oneSample("ms", ms)
    : { unit: "ms", values: [], unfinished: [ms] };
}

function countMessages(
  failovers: readonly FailoverOutage[],
  end: RunEnd,
  messages: MessageCounter,
): Samples {
  const count = ({ cause, agreedAt = Infinity }: FailoverOutage): number =>
    messages.between(cause.at, Math.min(agreedAt, deadlineOf(cause.at, end)));
  return {
    unit: "count",
    values: failovers.filter((failover) => isFinished(failover, end)).map(count),
    unfinished: failovers.filter((failover) => !isFinished(failover, end)).map(count),
  };
}
