// Resolves the cluster setting `tracker`.

import { InvalidOptionError } from "../../actors/mod.ts";
import { DEFAULT_PEERS, peerIds } from "../../p2p/cluster/targets.ts";
import type { ClusterPlan } from "../core/schedule/schedule.ts";

/**
 * Returns the ID of the peer that must be the tracker at time 0, if the plan chooses one.
 *
 * @throws InvalidOptionError if that peer is not a voter
 */
export function resolveFirstTracker(plan: ClusterPlan): string | undefined {
  const { tracker, peers = DEFAULT_PEERS, voters } = plan;
  if (tracker === undefined) return undefined;
  const ids = peerIds({ peers }).slice(0, voters);
  const id = ids.find((each) => each === tracker || each === `peer-${tracker}`);
  if (id !== undefined) return id;
  const expected = ids.length === 1 ? "1, the only voter" : `one voter from 1 to ${ids.length}`;
  throw new InvalidOptionError("tracker", tracker, expected);
}
