// Describes the built-in cluster as a group that elects a leader, and finds its outages.

import { isUnsafeVoting, quorumOf } from "../../distributed/election/mod.ts";
import type { TraceLine } from "../core/results/run_result.ts";
import type { ClusterPlan } from "../core/schedule/schedule.ts";
import type { Period } from "../core/outage_samples.ts";
import { findOutages, type MemberChange, type Outage } from "../core/outages.ts";
import { IndirectCauses } from "./indirect_causes.ts";
import { findLeaseGaps } from "./lease_gaps.ts";
import { planPeerIds } from "./stage.ts";

/** @param lines the trace, in time order */
export function clusterOutages(lines: readonly TraceLine[], plan: ClusterPlan): readonly Outage[] {
  const roles = lines.filter(({ kind }) => kind === "peer.role");
  const members = [...new Set(roles.map(({ peer }) => peer!))];
  const causes = new IndirectCauses(lines, plan);
  const unleased = hasLeases(plan) ? findUnleasedEpochs(lines) : new Set();
  return findOutages(lines, {
    members,
    ...(plan.voters !== undefined && { voters: planPeerIds(plan).slice(0, plan.voters) }),
    quorumOf: (voters) => quorumOf(plan, { voters }),
    read: readChange,
    canServe: ({ epoch }) => !unleased.has(epoch),
    explain: (loss) => causes.explain(loss),
  });
}

/** Returns the periods in which no tracker could answer: the outages, and the gaps in a lease. */
export function listUnavailablePeriods(
  lines: readonly TraceLine[],
  outages: readonly Outage[],
  plan: ClusterPlan,
): readonly Period[] {
  return hasLeases(plan) ? [...outages, ...findLeaseGaps(lines, outages)] : outages;
}

/**
 * Returns the periods in which too many voters were down or had lost their votes to elect a tracker.
 *
 * @param lines the trace, in time order
 */
export function findMissingQuorum(lines: readonly TraceLine[], plan: ClusterPlan): Period[] {
  let voters: readonly string[] = planPeerIds(plan).slice(0, plan.voters);
  const absent = new Set<string>();
  const periods: Period[] = [];
  let since: number | undefined;
  for (const line of lines) {
    const change = readChange(line);
    if (change === undefined || change.kind === "up") continue;
    if (change.kind === "voters") voters = change.voters;
    else if (change.kind === "follows" && !change.isLearner) absent.delete(change.member);
    else absent.add(change.member);
    if (voters.filter((voter) => !absent.has(voter)).length < quorumOf(plan, { voters })) {
      since ??= line.t;
    } else if (since !== undefined) {
      periods.push({ at: since, until: line.t });
      since = undefined;
    }
  }
  return since === undefined ? periods : [...periods, { at: since }];
}

function hasLeases({ protocol }: ClusterPlan): boolean {
  return !isUnsafeVoting(protocol);
}

function readChange({ kind, peer, epoch, role, data = {} }: TraceLine): MemberChange | undefined {
  const member = peer!;
  switch (kind) {
    case "peer.up":
      return { kind: "up", member };
    case "peer.down":
      return { kind: "down", member };
    case "peer.role": {
      const leader = data["tracker"] as string | undefined;
      return { kind: "follows", member, leader, epoch, isLearner: role === "learner" };
    }
    case "election.config": {
      // Strip the suffix from the ID of a voter that lost its disk, such as `peer-3#...`.
      const voters = (data["voters"] as readonly string[]).map((id) => id.replace(/#.*$/, ""));
      return { kind: "voters", member, voters };
    }
    default:
      return undefined;
  }
}

/**
 * Returns the epochs whose tracker stepped down without ever having held a lease. If the round trip
 * or its backlog is longer than the lease, peers follow such a tracker, but it serves nothing.
 */
function findUnleasedEpochs(lines: readonly TraceLine[]): ReadonlySet<number | undefined> {
  const ofKind = (wanted: string): TraceLine[] => lines.filter(({ kind }) => kind === wanted);
  const leased = new Set(ofKind("election.lease_gained").map(({ epoch }) => epoch));
  const winners = new Map(ofKind("election.win").map(({ epoch, peer }) => [epoch, peer]));
  const ended = ofKind("election.stepdown").filter(({ epoch, peer }) =>
    winners.get(epoch) === peer
  );
  return new Set(ended.map(({ epoch }) => epoch).filter((epoch) => !leased.has(epoch)));
}
