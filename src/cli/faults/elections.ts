// The command `election`, and the wait for the tracker that follows a command.

import type { SystemEvent } from "../../actors/mod.ts";
import { formatDuration } from "../../actors/util/units.ts";
import { highestIn } from "../../p2p/cluster/events/view.ts";
import { NotElectedError } from "../../p2p/peer/errors.ts";
import type { CliCluster } from "../control/cli_cluster.ts";
import { expectEvent } from "./expect_event.ts";
import type { OperationContext } from "./operation.ts";
import { assessVoters, formatVoterWarnings, queryPeerStatuses } from "./voters.ts";

/** How long a command waits for a new tracker before it reports that there is none. */
const NEXT_TRACKER_TIMEOUT_MS = 5_000;

/**
 * Waits for a tracker with an epoch above `epoch`, and reports it, or why there is none.
 *
 * @param startedAt the `performance.now()` time from which the failover is timed
 */
export async function reportNextTracker(
  { cluster, signal, report, waitForIndex }: OperationContext,
  epoch: number,
  startedAt: number,
): Promise<void> {
  const next = await cluster.tracker({ above: epoch, timeout: NEXT_TRACKER_TIMEOUT_MS, signal })
    .catch(() => void signal.throwIfAborted());
  if (next === undefined) {
    const lines = ["no new tracker has been elected yet", ...await explainMissingTracker(cluster)];
    return report({ text: lines.join("\n"), fields: {} });
  }
  const took = formatDuration(performance.now() - startedAt);
  report({
    text: `tracker is ${next.tracker}, epoch ${next.epoch}, all agree after ${took}`,
    fields: { next },
  });
  await waitForIndex?.();
}

async function explainMissingTracker(cluster: CliCluster): Promise<string[]> {
  const warning = formatVoterWarnings(
    await assessVoters(cluster, await queryPeerStatuses(cluster)),
  );
  return warning.length > 0
    ? warning
    : ["enough voters are running; run troupe logs to see their activity"];
}

/**
 * Makes `peer` the tracker.
 *
 * @throws NotElectedError
 */
export async function winElection(
  { cluster, signal, report, waitForIndex }: OperationContext,
  peer: string,
): Promise<void> {
  const handle = cluster.peer(peer);
  await handle.election({ win: true, signal });
  const { role, epoch } = await handle.status();
  if (role !== "tracker") throw new NotElectedError(peer, "it lost the role at once");
  report({ text: `tracker is ${peer}, epoch ${epoch}`, fields: { election: peer, epoch } });
  await waitForIndex?.();
}

/** Makes `peer` start an election, and reports the outcome. */
export async function startElection(context: OperationContext, peer: string): Promise<void> {
  const { cluster, report } = context;
  const before = Math.max(0, ...cluster.view().map(({ epoch }) => epoch));
  const from = performance.now();
  using kept = expectEvent(cluster, matchRejectedElection(peer, before));
  await cluster.peer(peer).election();
  report({ text: `${peer} starts an election`, fields: { election: peer } });
  const controller = new AbortController();
  const signal = AbortSignal.any([context.signal, controller.signal]);
  const next = reportNextTracker({ ...context, signal }, before, from);
  const elected = next.then(() => false, () => false);
  if (!await Promise.race([kept.within(NEXT_TRACKER_TIMEOUT_MS), elected])) return await next;
  // The peer asked for votes and is now a follower again. The election may still succeed, because
  // a delayed heartbeat from a tracker that has already resigned also turns the peer into a
  // follower. To be sure, ask the old tracker whether it still leads.
  const tracker = highestIn("tracker", cluster.view())?.id;
  const status = tracker === undefined
    ? undefined
    : await cluster.peer(tracker).status().catch(() => undefined);
  if (status?.role !== "tracker" || status.epoch !== before) return await next;
  controller.abort();
  await elected;
  report({
    text: `the voters still receive heartbeats from ${tracker}, which remains tracker of epoch ` +
      `${before}`,
    fields: {},
  });
}

/**
 * Returns an event predicate that detects a failed election. It matches when `peer`, after
 * requesting votes, goes back to following the tracker of the old `epoch`.
 */
function matchRejectedElection(peer: string, epoch: number): (event: SystemEvent) => boolean {
  let hasCampaigned = false;
  return ({ kind, data }) => {
    if (kind !== "peer.role" || data["peer"] !== peer) return false;
    // A return to the follower role counts only after the peer has asked for votes. A peer that has
    // just started also reports the follower role, when it first finds its tracker.
    hasCampaigned ||= data["role"] !== "follower";
    return hasCampaigned && data["role"] === "follower" && data["epoch"] === epoch &&
      typeof data["tracker"] === "string";
  };
}
