// Finds the periods in which a quorum follows a tracker that has no lease, and so answers nothing.

import type { TraceLine } from "../core/results/run_result.ts";
import type { Period } from "../core/outage_samples.ts";
import type { Outage } from "../core/outages.ts";

/**
 * Returns the periods between the outages in which the serving tracker waited for its first lease,
 * or had lost its lease. A run can begin just before its tracker's first lease. That wait belongs to
 * the first election, so that a healthy cluster is never unavailable.
 *
 * @param lines the trace, in time order
 */
export function findLeaseGaps(lines: readonly TraceLine[], outages: readonly Outage[]): Period[] {
  const changes = Map.groupBy(listLeaseChanges(lines), ({ peer, epoch }) => `${peer} ${epoch}`);
  return outages.flatMap(({ next, until: from = Infinity }, i) => {
    if (next === undefined) return [];
    const to = outages[i + 1]?.at ?? Infinity;
    const gaps = listGaps(changes.get(`${next.leader} ${next.epoch}`) ?? []);
    const isFirstElection = from <= 0 && gaps[0]!.until !== undefined;
    return gaps.slice(isFirstElection ? 1 : 0)
      .map(({ at, until = Infinity }) => ({ at: Math.max(at, from), until: Math.min(until, to) }))
      .filter(({ at, until }) => at < until);
  });
}

interface LeaseChange extends Pick<TraceLine, "t" | "peer" | "epoch"> {
  readonly isHeld: boolean;
}

function listLeaseChanges(lines: readonly TraceLine[]): LeaseChange[] {
  const changes: LeaseChange[] = [];
  const clockFaultTimes = new Map<string | undefined, number>();
  for (const line of lines) {
    const { kind, t, peer, data = {} } = line;
    if (kind === "lab.fault" && data["verb"] === "clock") {
      for (const target of data["peers"] as readonly string[]) clockFaultTimes.set(target, t);
    } else if (kind === "election.lease_gained") {
      changes.push({ ...line, isHeld: true });
    } else if (kind === "election.served") {
      // A jump of the tracker's clock counts towards `lapsed`, although no time has passed.
      const end = Math.max(t - Number(data["lapsed"]), clockFaultTimes.get(peer) ?? -Infinity);
      changes.push({ ...line, t: end, isHeld: false });
    }
  }
  return changes;
}

/** Returns the periods without a lease of one tracker in one epoch, from before its first lease. */
function listGaps(changes: readonly LeaseChange[]): Period[] {
  const gaps: Period[] = [];
  let lostAt: number | undefined = -Infinity;
  let gainedAt = -Infinity;
  for (const { t, isHeld } of changes) {
    if (isHeld) {
      if (lostAt !== undefined) gaps.push({ at: lostAt, until: t });
      lostAt = undefined;
      gainedAt = t;
    } else {
      lostAt ??= Math.max(t, gainedAt);
    }
  }
  return lostAt === undefined ? gaps : [...gaps, { at: lostAt }];
}
