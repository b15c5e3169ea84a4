// Describes the built-in cluster as a group that elects a leader, and finds its outages.

import { quorumOf } from "../../../distributed/election/mod.ts";
import type { TraceLine } from "../../results/run_result.ts";
import type { ClusterPlan } from "../../scenario/schedule.ts";
import { findOutages, type MemberChange, type Outage } from "../outages.ts";
import { IndirectCauses } from "./indirect_causes.ts";
import { planPeerIds } from "./stage.ts";

/** @param lines the trace, in time order */
export function clusterOutages(lines: readonly TraceLine[], plan: ClusterPlan): readonly Outage[] {
  const roles = lines.filter(({ kind }) => kind === "peer.role");
  const members = [...new Set(roles.map(({ peer }) => peer!))];
  const causes = new IndirectCauses(lines, plan);
  const unleased = findUnleasedEpochs(lines);
  return findOutages(lines, {
    members,
    ...(plan.voters !== undefined && { voters: planPeerIds(plan).slice(0, plan.voters) }),
    quorumOf: (voters) => quorumOf(plan, { voters }),
    read: readChange,
    canServe: ({ epoch }) => !unleased.has(epoch),
    explain: (loss) => causes.explain(loss),
  });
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
 * Returns the epochs whose tracker stepped down for lack of a lease, without ever having held one.
 * If the round trip is longer than the lease, peers follow such a tracker, but it serves nothing.
 */
function findUnleasedEpochs(lines: readonly TraceLine[]): ReadonlySet<number | undefined> {
  const epochsOf = (wanted: string): (number | undefined)[] =>
    lines.filter(({ kind }) => kind === wanted).map(({ epoch }) => epoch);
  const leased = new Set(epochsOf("election.lease_gained"));
  return new Set(epochsOf("election.lease_lost").filter((epoch) => !leased.has(epoch)));
}
